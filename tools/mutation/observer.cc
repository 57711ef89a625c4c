#include "tools/mutation/observer.h"

#include <cstdlib>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <variant>

#include "base/hash.h"
#include "model/passes/memo.h"
#include "model/passes/operator_calls.h"
#include "tools/mutation/switches.h"

namespace mutation {
namespace {

namespace api = lifecycle::api;

using Exchanges = std::vector<std::pair<api::Call, api::Response>>;

// Everything needed to rerun a pass and compare its behaviour.
struct SavedPass {
  const api::EntryPoint& entry;
  api::Input input;
  api::Configuration configuration;
  api::Timing timing;
  lifecycle::dispatch::Design design;
  api::Memory memory_before;
  api::Memory memory_after;
  Exchanges exchanges;
  api::PassResult result;
};

struct Observed {
  // By shape, the first pass that the mutant infected. Null for anything but a pass.
  std::map<uint64_t, std::shared_ptr<const SavedPass>> shapes;
  uint64_t last_call = 0;  // The OperatorCall that it last infected.
};

// A pass or review in progress.
struct OperatorCall {
  uint64_t number;
  std::vector<Observed*> infected = {};
};

int enabled = 0;
std::vector<std::unique_ptr<Observed>> observed;  // By number; null if not observed.
OperatorCall* current = nullptr;                  // Null while the simulator runs.
uint64_t calls = 0;

template <class Function>
auto Within(OperatorCall* call, Function function) {
  OperatorCall* const outer = std::exchange(current, call);
  auto result = function();
  current = outer;
  return result;
}

bool IsJournal(const api::Call& call) {
  return std::holds_alternative<api::JournalCall>(call.body);
}

class RecordingEnv final : public api::Env {
 public:
  explicit RecordingEnv(api::Env& env) : env_(env) {}

  api::Response Execute(const api::Call& call) override {
    api::Response response = Within(nullptr, [&] { return env_.Execute(call); });
    if (observed.empty()) return response;
    shape.Int(call.site.line).Int(response.status.raw_code());
    if (!IsJournal(call)) exchanges.emplace_back(call, response);
    return response;
  }

  base::Hasher shape;
  Exchanges exchanges;

 private:
  api::Env& env_;
};

// Serves the saved responses. After the first different call, every call fails.
class ReplayingEnv final : public api::Env {
 public:
  explicit ReplayingEnv(const Exchanges& exchanges) : exchanges_(exchanges) {}

  api::Response Execute(const api::Call& call) override {
    if (IsJournal(call)) return {};
    diverged_ = diverged_ || next_ == exchanges_.size() ||
                !Within(nullptr, [&] { return model::SameCall(call, exchanges_[next_].first); });
    if (!diverged_) return exchanges_[next_++].second;
    api::Response failure;
    failure.status = absl::AbortedError("the pass diverged");
    failure.bytes.resize(16);  // A RandomCall cannot fail.
    return failure;
  }

  bool matched() const { return !diverged_ && next_ == exchanges_.size(); }

 private:
  const Exchanges& exchanges_;
  size_t next_ = 0;
  bool diverged_ = false;
};

bool BehavesAsSaved(const SavedPass& pass) {
  ReplayingEnv env(pass.exchanges);
  api::Memory memory = pass.memory_before;
  OperatorCall call{++calls};
  const model::Controller controller{pass.entry, pass.input, pass.configuration, pass.timing,
                                     pass.design};
  const api::PassResult result = Within(&call, [&] { return controller.Run(env, memory); });
  return env.matched() && memory == pass.memory_after && result.status == pass.result.status &&
         result.requeue_after_ms == pass.result.requeue_after_ms;
}

}  // namespace

bool Infects(int number) {
  if (number < 0 && current == nullptr) return false;
  const size_t index = std::abs(number);
  if (enabled != 0) return std::abs(number) == enabled;
  if (index >= observed.size() || observed[index] == nullptr) return false;
  Observed& mutant = *observed[index];
  if (current == nullptr) {
    mutant.shapes.try_emplace(0);
  } else if (std::exchange(mutant.last_call, current->number) != current->number) {
    current->infected.push_back(&mutant);
  }
  return false;
}

void Enable(int number) { enabled = number; }

void Observe(const std::vector<int>& numbers) {
  for (const size_t number : numbers) {
    if (observed.size() <= number) observed.resize(number + 1);
    observed[number] = std::make_unique<Observed>();
  }
}

bool WasInfected(int number) { return !observed[number]->shapes.empty(); }

void ForEachEffect(int number, absl::FunctionRef<void(uint64_t)> visit) {
  Enable(number);
  for (const auto& [shape, pass] : observed[number]->shapes) {
    if (pass == nullptr || !BehavesAsSaved(*pass)) visit(shape);
  }
}

}  // namespace mutation

namespace model {

namespace api = lifecycle::api;

api::PassResult CallController(const Controller& controller, api::Env& env, api::Memory& memory) {
  mutation::RecordingEnv recording(env);
  mutation::OperatorCall call{++mutation::calls};
  const api::Memory before = memory;
  const api::PassResult result =
      mutation::Within(&call, [&] { return controller.Run(recording, memory); });
  const uint64_t shape = recording.shape.Finish().lo;
  std::shared_ptr<const mutation::SavedPass> saved;
  for (mutation::Observed* mutant : call.infected) {
    if (mutant->shapes.contains(shape)) continue;
    if (saved == nullptr) {
      saved = std::make_shared<const mutation::SavedPass>(mutation::SavedPass{
          controller.entry, controller.input, controller.configuration, controller.timing,
          controller.design, before, memory, std::move(recording.exchanges), result});
    }
    mutant->shapes[shape] = saved;
  }
  return result;
}

api::AdmissionResponse CallWebhook(const api::Admission& webhook,
                                   const api::AdmissionRequest& request,
                                   const api::DirectReader& reader) {
  mutation::OperatorCall call{++mutation::calls};
  const api::AdmissionResponse response =
      mutation::Within(&call, [&] { return webhook.Review(request, reader); });
  base::Hasher shape;
  shape.Int(static_cast<int>(request.key.kind)).Int(static_cast<int>(request.verb));
  shape.Int(response.status.message().size());  // The text itself contains generated names.
  for (mutation::Observed* mutant : call.infected) mutant->shapes.try_emplace(shape.Finish().lo);
  return response;
}

}  // namespace model
