// Describes the fields of campaign.proto as keys of stopgap.yaml, and generates their references.

#ifndef TRY_CONFIG_KEYS_H_
#define TRY_CONFIG_KEYS_H_

#include <string>
#include <vector>

#include "try/config/campaign.pb.h"

namespace try_::config {

using Field = google::protobuf::FieldDescriptor;
using Type = google::protobuf::Descriptor;

// Returns the fields of `type` that are written as keys, in the order of their declaration.
std::vector<const Field*> FieldsOf(const Type& type);

// Returns a key such as "app-stub".
std::string KeyOf(const Field& field);

const Setting& SettingOf(const Field& field);

// Returns the only values that the field may have, or none if it is free.
std::vector<std::string> ChoicesOf(const Field& field);

// Returns the first paragraph of the field's comment, on one line.
std::string SummaryOf(const Field& field);

// Returns the declared default value, or "".
std::string DefaultOf(const Field& field);

// Returns the field that is the key of a list that is written as a mapping, or null.
const Field* MappingKeyOf(const Field& list);

// Returns the only field of the message that `field` holds, which is written in its place, or null.
const Field* WrappedBy(const Field& field);

// Returns the JSON Schema (draft 2020-12) of stopgap.yaml. It omits the ranges of durations.
std::string JsonSchema();

// Returns the text of docs/try/reference.md.
std::string ReferencePage();

}  // namespace try_::config

#endif  // TRY_CONFIG_KEYS_H_
