// The state on which a what-if script runs: a copy of the stored objects, one manager and a clock.
//
// See: docs/gate/extending.md#paths.

#ifndef MODEL_CHECKS_SAMPLED_EDITED_STATE_H_
#define MODEL_CHECKS_SAMPLED_EDITED_STATE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/memory.h"
#include "model/checks/sampled/field_path.h"
#include "model/passes/pass_record.h"

namespace model::sampled {

// These check a script's path, edit or request without a state, for the family of its resource.
// Errors: InvalidArgument for an unknown object, field or verb, or a value of the wrong type.
absl::Status ValidatePath(bool is_schema, absl::string_view path);
absl::Status ValidateEdit(bool is_schema, absl::string_view path, FieldEdit edit,
                          const std::string& value);
absl::Status ValidateRequest(bool is_schema, absl::string_view verb, absl::string_view object);

class EditedState final : public lifecycle::api::Env, public lifecycle::api::DirectReader {
 public:
  // Copies the state in which the pass with `write` started, which must outlive this object.
  // Leaves out the Jobs and Pods of earlier claims.
  explicit EditedState(const SentWrite& write);

  // As ReadField and EditField, for a path that starts with an object or one of `texts`. Reading
  // from a missing object returns nullopt.
  absl::StatusOr<std::optional<std::string>> Get(absl::string_view path) const;
  absl::Status Edit(absl::string_view path, FieldEdit edit, const std::string& value);

  // Recomputes the digests and names that cover `request`, if it is a schema's plan. Otherwise
  // copies the Job's metadata to its template, and makes the claim's snapshot match.
  absl::Status Reseal();

  // Returns the object of this name, such as "job", or null.
  lifecycle::api::MessagePtr Object(absl::string_view name) const;

  lifecycle::api::Response Execute(const lifecycle::api::Call& call) override;
  lifecycle::api::AnyStored Read(const lifecycle::api::Key& key) const override;
  std::vector<lifecycle::api::AnyStored> List(lifecycle::api::Kind kind,
                                              const std::string& namespace_) const override;
  int64_t WallMs() const override { return now_ms; }

  int64_t now_ms;
  lifecycle::api::Configuration configuration;
  lifecycle::api::Memory memory;
  // "log", "sender", "error", "requeue", "warnings" and "writes". Empty counts as absent.
  std::map<std::string, std::string, std::less<>> texts;
  // Called before each request, such as "get job". An error becomes the response.
  std::function<absl::Status(const std::string& request)> intercept;

 private:
  // Returns the index in `objects_` of the object of this name, or their count.
  size_t IndexOf(absl::string_view name) const;
  void Put(absl::string_view name, lifecycle::api::MessagePtr object);
  lifecycle::api::Response Store(const lifecycle::api::Request& request);
  void Note(const char* text, absl::string_view entry);

  const sim::World* world_;
  std::vector<lifecycle::api::AnyStored> objects_;  // Created ones follow those of the world.
  lifecycle::api::MessagePtr request_;
  lifecycle::api::MessagePtr frame_;
  std::vector<std::string> tokens_;
};

}  // namespace model::sampled

#endif  // MODEL_CHECKS_SAMPLED_EDITED_STATE_H_
