package groups

// Claims are a scope's partitions of each group. Once a member has left, Kafka no longer says which were its own.
type Claims map[string]knownGroup

// Claims returns what the reader of a scope passes on in a reload.
func (r *Reader) Claims() Claims {
	claims := make(Claims)
	if r.options.Scope == nil {
		return claims
	}
	for name, k := range r.known {
		if len(k.claim.owned) > 0 {
			claims[name] = knownGroup{
				groupType: k.groupType, protocolType: k.protocolType, coordinator: k.coordinator,
				claim: claim{by: k.claim.by, owned: k.claim.owned},
			}
		}
	}
	return claims
}

// Inherit gives a new reader of a scope the claims on the groups that it selects. Each then lasts as if its
// member had just left.
func (r *Reader) Inherit(claims Claims) {
	o := r.options
	for name, k := range claims {
		if o.Scope != nil && (o.Filter == nil || o.Filter(name)) && o.owns(name) {
			r.known[name] = k
		}
	}
}
