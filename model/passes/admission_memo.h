// AdmissionMemo caches the responses of an admission webhook.
//
// A response depends only on the request and on the objects and time that the webhook reads. It is
// reused when the request is the same and those reads would return the same values.
//
// See: docs/internals/design.md.

#ifndef MODEL_PASSES_ADMISSION_MEMO_H_
#define MODEL_PASSES_ADMISSION_MEMO_H_

#include <cstdint>
#include <memory>

#include "lifecycle/api/admission.h"

namespace model {

class AdmissionMemo final : public lifecycle::api::Admission {
 public:
  // `webhook` must outlive this object.
  explicit AdmissionMemo(const lifecycle::api::Admission& webhook);
  ~AdmissionMemo() override;

  lifecycle::api::AdmissionResponse Review(
      const lifecycle::api::AdmissionRequest& request,
      const lifecycle::api::DirectReader& reader) const override;

  // Returns the number of calls forwarded to the webhook (cache misses).
  uint64_t asked() const;

 private:
  struct State;
  const lifecycle::api::Admission& webhook_;
  // The cache. Review() updates it despite being const.
  const std::unique_ptr<State> state_;
};

}  // namespace model

#endif  // MODEL_PASSES_ADMISSION_MEMO_H_
