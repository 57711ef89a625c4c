ALTER TABLE orders ADD IF NOT EXISTS total numeric;
