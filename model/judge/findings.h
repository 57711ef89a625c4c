// Findings reports the results of property checks to the search engine. It gives checks one
// interface for both a step (Run) and a state (Visit).

#ifndef MODEL_JUDGE_FINDINGS_H_
#define MODEL_JUDGE_FINDINGS_H_

#include <functional>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/run.h"
#include "model/judge/excuses.h"
#include "model/judge/properties.h"

namespace model {

// Identifies one of a property's checks by its source line. A line that checks several things, such
// as each kind of verdict, numbers them with `part`.
struct CheckId {
  absl::string_view file;
  int line = 0;
  int part = 0;

  static constexpr CheckId Here(int part = 0, const char* file = __builtin_FILE(),
                                int line = __builtin_LINE()) {
    return {file, line, part};
  }
  friend bool operator==(const CheckId&, const CheckId&) = default;
};

// A named part of an invariant, as it applies to one operation at one write.
struct Clause {
  absl::string_view name;
  const SentWrite& write;
  const sim::OperationTruth* operation;  // If it is null, no exemption applies.
};

class Findings {
 public:
  // The argument must outlive this object. Findings are reported at the current position of `run`.
  explicit Findings(engine::Run& run) : run_(&run), position_(run.position()) {}
  explicit Findings(engine::Visit& visit) : visit_(&visit) {}

  // Return a copy that reports under this property. A hook receives one for its own.
  Findings For(Property property) const {
    Findings findings = *this;
    findings.property_ = property;
    return findings;
  }
  Findings For(absl::string_view name) const { return For(PropertyNamed(name)); }

  // Returns a copy that also counts the premises of hooks in `counts`, which must outlive it.
  Findings CountingHooks(HookPremises& counts) const {
    Findings findings = *this;
    findings.hook_premises_ = &counts;
    return findings;
  }
  // Like For, for the hook at this position of HookNamesOf().
  Findings ForHook(Property property, size_t hook) const {
    Findings findings = For(property);
    if (hook_premises_ != nullptr)
      findings.premises_ = &(*hook_premises_)[static_cast<size_t>(property)][hook];
    return findings;
  }

  // Returns a copy that reports at an earlier position of the run. A Visit ignores positions.
  Findings At(engine::Run::Position position) const {
    Findings findings = *this;
    findings.position_ = position;
    return findings;
  }

  // Returns a copy whose violations blame the last of the run's first `events` timeline events.
  Findings Blaming(size_t events) const {
    Findings findings = *this;
    findings.position_.events = events;
    return findings;
  }

  // Decides whether the violation of `property` that `check` has found is reported.
  using Filter = std::function<bool(Property property, const CheckId& check)>;

  // Returns a copy that reports only the violations that `filter` accepts, or all if it is null.
  // `filter` must outlive the copy.
  Findings Through(const Filter* filter) const {
    Findings findings = *this;
    findings.filter_ = filter;
    return findings;
  }

  // Returns a copy that adds each exemption that it uses to `used`, which must outlive the copy.
  Findings CollectingExemptions(std::vector<const guarantees::Exemption*>* used) const {
    Findings findings = *this;
    findings.used_ = used;
    return findings;
  }

  // Reports a violation. `text` is evaluated only if the message is needed.
  void Violate(engine::TextFn text, CheckId check = CheckId::Here()) {
    if (filter_ != nullptr && !(*filter_)(property_.value(), check)) return;
    const uint32_t number = static_cast<uint32_t>(property_.value());
    if (run_ != nullptr) {
      run_->ViolateAt(position_, number, text);
    } else {
      visit_->Violate(number, text);
    }
  }
  // Counts one case to which the property applied.
  void Premise() {
    if (premises_ != nullptr && (run_ == nullptr || position_.fresh)) ++*premises_;
    const uint32_t number = static_cast<uint32_t>(property_.value());
    if (run_ != nullptr) {
      run_->PremiseAt(position_, number);
    } else {
      visit_->Premise(number);
    }
  }
  // Counts the premise, and reports a violation unless `holds` is true.
  void Expect(bool holds, engine::TextFn text, CheckId check = CheckId::Here()) {
    Premise();
    if (!holds) Violate(text, check);
  }
  // Like Expect, but a failure that an exemption covers is counted instead.
  void Expect(const Clause& clause, bool holds, engine::TextFn text,
              CheckId check = CheckId::Here()) {
    if (holds || !CountIfExempt(clause)) Expect(holds, text, check);
  }
  // Like Expect, for a convention.
  void Pin(bool holds, absl::FunctionRef<Deviation()> deviation, CheckId check = CheckId::Here()) {
    Expect(holds, [&] { return deviation().Encode(); }, check);
  }
  // Counts one use of `exemption` at `step`.
  void Count(const guarantees::Exemption& exemption, const guarantees::Transition& step);
  // Reports that a scenario goal was reached.
  void Reach(uint32_t goal) {
    if (run_ != nullptr) {
      run_->ReachAt(position_, goal);
    } else {
      visit_->Reach(goal);
    }
  }
  // False in a state, including the passes that probe it.
  bool in_step() const { return run_ != nullptr; }
  // Faults from the initial state to here.
  uint32_t faults() const { return run_ != nullptr ? position_.faults : visit_->faults(); }

 private:
  // Returns whether an exemption covers the failure of `clause`.
  bool CountIfExempt(const Clause& clause);

  std::optional<Property> property_;
  engine::Run* run_ = nullptr;
  engine::Visit* visit_ = nullptr;
  engine::Run::Position position_;
  const Filter* filter_ = nullptr;
  HookPremises* hook_premises_ = nullptr;
  uint64_t* premises_ = nullptr;  // Of the running hook.
  std::vector<const guarantees::Exemption*>* used_ = nullptr;
};

}  // namespace model

#endif  // MODEL_JUDGE_FINDINGS_H_
