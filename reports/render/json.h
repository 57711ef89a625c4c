// Writes results as JSON.

#ifndef REPORTS_RENDER_JSON_H_
#define REPORTS_RENDER_JSON_H_

#include <google/protobuf/message.h>

#include <string>

namespace reports {

// Returns indented JSON that uses the proto field names and includes fields with default values.
// As in all proto3 JSON, 64-bit integers are strings.
std::string ToJson(const google::protobuf::Message& report);

}  // namespace reports

#endif  // REPORTS_RENDER_JSON_H_
