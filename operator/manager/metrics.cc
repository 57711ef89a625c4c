#include "operator/manager/metrics.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/text_serializer.h>

namespace ptah::manager {

void Metrics::RecordPass(api::Kind kind, const absl::Status& result, int64_t duration_ms) {
  prometheus::BuildHistogram()
      .Name("ptah_reconcile_duration_seconds")
      .Help("Duration of passes.")
      .Register(registry_)
      .Add({{"family", api::ShortKindName(kind)}, {"result", result.ok() ? "success" : "error"}},
           prometheus::Histogram::BucketBoundaries{0.01, 0.05, 0.25, 1, 5, 30})
      .Observe(duration_ms / 1000.0);
}

void Metrics::RecordReview(api::Kind kind, const absl::Status& result) {
  const char* outcome = result.ok() ? "allowed" : absl::IsUnavailable(result) ? "error" : "denied";
  prometheus::BuildCounter()
      .Name("ptah_admission_reviews_total")
      .Help("Admission requests.")
      .Register(registry_)
      .Add({{"kind", api::KindName(kind)}, {"result", outcome}})
      .Increment();
}

void Metrics::Count(const std::string& name, const prometheus::Labels& labels) {
  prometheus::BuildCounter().Name(name).Register(registry_).Add(labels).Increment();
}

void Metrics::SetLeader(bool is_leader) {
  prometheus::BuildGauge()
      .Name("ptah_leader")
      .Help("1 if this process runs the controllers.")
      .Register(registry_)
      .Add({})
      .Set(is_leader ? 1 : 0);
}

std::string Metrics::Render() const {
  return prometheus::TextSerializer().Serialize(registry_.Collect());
}

}  // namespace ptah::manager
