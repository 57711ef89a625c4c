package upstream

// StoredJSON returns an object of a GROUP/KIND as it is stored, or nil if there is none.
func (c *Client) StoredJSON(kind, namespace, name string) []byte {
	c.state.update()
	if stored := c.state.find(kind, namespace, name); stored != nil {
		return stored.entry.Value
	}
	return nil
}
