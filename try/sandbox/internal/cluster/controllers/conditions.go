package controllers

import "slices"

// isTrue reports whether an object has the condition with status True.
func isTrue(o *object, condition string) bool {
	return text(conditionOf(o, condition), "status") == "True"
}

// conditionOf returns an object's condition of a type, or nil.
func conditionOf(o *object, kind string) any {
	for _, one := range list(o.status, "conditions") {
		if text(one, "type") == kind {
			return one
		}
	}
	return nil
}

// conditions returns an object's conditions with one of them set. Its lastTransitionTime and the
// extra timestamp fields in `times` change only when its status does.
func (w *state) conditions(now []any, kind, status, reason, message string, times ...string) []any {
	condition := fields{"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": w.now()}
	for _, name := range times {
		condition[name] = w.now()
	}
	index := slices.IndexFunc(now, func(one any) bool { return text(one, "type") == kind })
	if index < 0 {
		return append(slices.Clone(now), condition)
	}
	if text(now[index], "status") == status {
		for _, name := range append(times, "lastTransitionTime") {
			condition[name] = at(now[index], name)
		}
	}
	result := slices.Clone(now)
	result[index] = merged(now[index].(fields), condition)
	return result
}
