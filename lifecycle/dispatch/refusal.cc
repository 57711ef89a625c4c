#include "lifecycle/dispatch/refusal.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/rules/create_class.h"

namespace lifecycle::dispatch {

void ReportRefusal(const absl::Status& refusal, absl::string_view reason, const api::Key& about,
                   api::Client& client) {
  client.Journal("report-a-refusal");
  client.Event(
      about, true, reason,
      absl::StrCat("the API server rejected the request; an administrator may need to allow it: ",
                   api::ApiErrorOf(refusal)->message));
}

api::PassResult ReportRefusal(api::PassResult ended, const api::Key& resource,
                              api::Client& client) {
  if (rules::MayBePersistent(ended.status)) {
    ReportRefusal(ended.status, api::event::kRequestRefused, resource, client);
  }
  return ended;
}

}  // namespace lifecycle::dispatch
