#include "sim/apiserver/memo.h"

#include "sim/apiserver/interner.h"
#include "sim/apiserver/request_bodies.h"

namespace sim {

void AddToKey(const StoredObject* object_or_null, base::Hasher& key) {
  key.Hash(object_or_null == nullptr ? base::Hash128() : object_or_null->exact);
}

void AddToKey(const std::string& text, base::Hasher& key) { key.Text(text); }

void AddToKey(const lifecycle::api::Request& request, base::Hasher& key) {
  const auto& [verb, target, subresource, body, changed, version, uid, sender, propagation] =
      request;
  AddToKey(verb, key);
  AddToKey(target.kind, key);
  key.Text(target.namespace_).Text(target.name);
  AddToKey(subresource, key);
  // The digest of a patch covers `changed`, which no other request has.
  key.Hash(body == nullptr ? base::Hash128() : BodyDigest(request));
  AddToKey(version, key);
  key.Text(uid).Text(sender);
  AddToKey(propagation, key);
}

}  // namespace sim
