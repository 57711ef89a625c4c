#include "try/oracles/experiments/learn.h"

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"

namespace try_ {
namespace {

constexpr Source kSources[] = {Source::kEntropy, Source::kClock, Source::kVersions};

// Returns the first or second variation of one input.
RunRequest Variation(Source source, uint32_t number) {
  if (source == Source::kClock) return {.skipped_seconds = number * kSkippedSeconds};
  if (source == Source::kVersions) return {.skipped_versions = number * kSkippedVersions};
  return number == 1 ? RunWithoutShortcuts() : RunRequest{.seed = number};
}

// Each layer needs the previous one to match objects and fields across runs.
enum class Layer { kNames, kKeys, kValues };

// The texts of a run by their place: a kind, a family, a family and a path, or all commands.
using Sample = std::map<Place, Texts>;

Patterns& PatternsAt(Layer layer, const Place& place, Mask& mask) {
  if (layer == Layer::kNames) return mask.names[place.subject.kind];
  if (place.subject.type == Subject::Type::kCommand) return mask.commands;
  ObjectMask& object = mask.objects[place.subject];
  return layer == Layer::kKeys ? object.keys : object.lines[place.path];
}

Texts LinesOf(const std::string& text) { return absl::StrSplit(text, '\n', absl::SkipEmpty()); }

void AddTexts(const Object& object, Layer layer, Sample& sample) {
  if (layer == Layer::kNames) {
    const bool has_literal_name = !object.name.empty() && object.family.name == object.name;
    if (has_literal_name) sample[Place{.subject = {.kind = object.kind}}].insert(object.name);
    return;
  }
  for (const auto& [path, value] : object.fields) {
    if (path.ends_with(kOrderField)) continue;
    if (layer == Layer::kValues) {
      sample[{object.family, GenericPath(path)}].merge(LinesOf(value.text));
    } else {
      sample[{object.family, ""}].merge(
          Texts(absl::StrSplit(GenericPath(path), absl::ByAnyChar(kKeySeparators))));
    }
  }
}

Sample SampleOf(const RunRecord& run, Layer layer, SnapshotStore& snapshots) {
  Sample sample;
  std::set<const Object*> seen;  // Never iterated. NOLINT(address)
  for (const WriteRecord& write : run.writes) {
    if (write.snapshot().empty()) continue;
    for (const auto& [subject, object] : snapshots.Get(write.snapshot()).objects) {
      if (seen.insert(object).second) AddTexts(*object, layer, sample);
    }
  }
  const Place all_commands = {.subject = {.type = Subject::Type::kCommand}};
  for (const Subject& command : snapshots.Get(run.snapshot).commands) {
    if (layer == Layer::kValues) sample[all_commands].insert(command.name);
  }
  return sample;
}

// Another order of the same words, as from a loop over a Go map, is a choice and no fresh value.
bool DifferInWords(const Texts& one, const Texts& other) {
  const auto words_of = [](const Texts& texts) {
    std::set<std::multiset<std::string>> words;
    for (const std::string& text : texts) words.insert(WordsIn(text));
    return words;
  };
  return words_of(one) != words_of(other);
}

// Executes the second variation only if the first one makes a difference.
void Learn(const RunRecord& reference, Source source, Layer layer, Runner& runner,
           SnapshotStore& snapshots) {
  std::vector<Sample> samples = {SampleOf(reference, layer, snapshots)};
  Mask mask;
  for (const uint32_t number : {1, 2}) {
    const RunRecord* run = runner.Run(Variation(source, number));
    if (run == nullptr || run->end != RunRecord::End::kConverged) return;
    samples.push_back(SampleOf(*run, layer, snapshots));
    mask = snapshots.mask();
    bool varies = false;
    for (const auto& [place, unused] : samples[0]) {
      std::vector<Texts> texts;
      for (Sample& sample : samples) texts.push_back(sample[place]);
      const bool differ =
          layer == Layer::kValues ? DifferInWords(texts[0], texts[1]) : texts[0] != texts[1];
      if (differ) varies |= PatternsAt(layer, place, mask).Learn(texts, source);
    }
    if (!varies) return;
  }
  snapshots.SetMask(mask);
}

void LearnPeriodicObjects(const RunRecord& run, const RunRecord& later, SnapshotStore& snapshots,
                          Mask& mask) {
  for (const protocol::Converged& point : run.converged) {
    for (const protocol::PeriodicChange& change : point.periodic()) {
      if (change.paths().empty() && change.group_kind() != "external")
        mask.periodic_objects.insert(
            ObjectNamed(snapshots.KindOf(change.group_kind()), change.namespace_(), change.name()));
    }
  }
  // The glob for "backup-1700000000" also matches "backup-setup". Such a name has no generated
  // part, is created once at any time of day, and no periodic write creates or removes it.
  struct Lifetime {
    int creations = 0;  // In both runs.
    bool is_periodic = false;
  };
  std::map<Subject, Lifetime> lifetimes;
  for (const RunRecord* one : {&run, &later}) {
    for (const WriteRecord& write : one->writes) {
      const bool creates = write.verb() == "create", deletes = write.verb() == "delete";
      if (!write.changed() || !(creates || deletes)) continue;
      const Subject object =
          ObjectNamed(snapshots.KindOf(try_::KindOf(write)), write.namespace_(), write.name());
      if (write.periodic()) {
        lifetimes[object].is_periodic = true;
        continue;
      }
      const bool has_literal_name = snapshots.Get(write.snapshot()).Find(object) != nullptr;
      if (creates && has_literal_name) ++lifetimes[object].creations;
    }
  }
  for (const auto& [object, lifetime] : lifetimes) {
    if (lifetime.creations == 2 && !lifetime.is_periodic) mask.lasting_objects.insert(object);
  }
}

// Masks only what a periodic write changes, and in a text only the lines that it replaces.
void LearnPeriodicFields(const Snapshot& before, const Snapshot& after, Mask& mask) {
  for (const auto& [subject, object] : after.objects) {
    const Object* old = before.Find(subject);
    if (old == nullptr || old->uid != object->uid) continue;
    ObjectMask& masked = mask.objects[object->family];
    for (const std::string& path : ChangedPaths(old->fields, object->fields)) {
      const std::vector<Texts> lines = {LinesOf(old->Text(path)), LinesOf(object->Text(path))};
      if (lines[0].size() > 1 && lines[0].size() == lines[1].size()) {
        masked.lines[GenericPath(path)].Learn(lines, Source::kPeriodic);
      } else {
        // The number of items without a key may grow, so their whole list is masked.
        masked.periodic.insert(old->fields.contains(path) ? GenericPath(path)
                                                          : path.substr(0, path.find("[#")));
      }
    }
  }
}

}  // namespace

void PrefetchExperiments(Runner& runner) {
  for (const Source source : kSources) runner.Prefetch(Variation(source, 1), 0);
}

std::vector<const RunRecord*> VariedRuns(Runner& runner) {
  std::vector<const RunRecord*> runs;
  for (const Source source : kSources) {
    const RunRecord* run = runner.Run(Variation(source, 1));
    if (run != nullptr && run->end == RunRecord::End::kConverged) runs.push_back(run);
  }
  return runs;
}

void LearnMask(const RunRecord& reference, Runner& runner, SnapshotStore& snapshots) {
  const RunRecord* other = runner.Run(Variation(Source::kEntropy, 1));
  const RunRecord* later = runner.Run(Variation(Source::kClock, 1));
  if (other == nullptr || later == nullptr) return;
  snapshots.Get(reference.snapshot);  // Shows the kinds.
  Mask mask;
  LearnPeriodicObjects(reference, *later, snapshots, mask);
  snapshots.SetMask(mask);
  for (const Layer layer : {Layer::kNames, Layer::kKeys, Layer::kValues}) {
    for (const Source source : kSources) Learn(reference, source, layer, runner, snapshots);
  }
  mask = snapshots.mask();
  for (const RunRecord* run : {&reference, other}) {
    const Snapshot* before = &snapshots.Get(reference.initial_snapshot());
    for (const WriteRecord& write : run->writes) {
      if (write.snapshot().empty()) continue;
      const Snapshot& after = snapshots.Get(write.snapshot());
      if (write.periodic()) LearnPeriodicFields(*before, after, mask);
      before = &after;
    }
  }
  snapshots.SetMask(mask);
}

}  // namespace try_
