#include "sim/state/registry.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/digest.h"

namespace sim {
namespace {

constexpr char kReleasePrefix[] = "release";

// Returns the digest in "orders:v1@sha256:...", or an empty string.
absl::string_view PinnedDigest(absl::string_view reference) {
  const size_t at = reference.rfind('@');
  if (at == absl::string_view::npos) return {};
  const absl::string_view digest = reference.substr(at + 1);
  return lifecycle::api::IsDigest(digest) ? digest : absl::string_view();
}

std::string DigestOfPush(absl::string_view tag, int64_t earlier_pushes) {
  const std::string again =
      earlier_pushes == 0 ? "" : absl::StrCat(" pushed again ", earlier_pushes);
  return lifecycle::api::DigestOf(absl::StrCat("artifact:", tag, again));
}

Variant VariantNamed(absl::string_view name) {
  if (name == kTagWithoutLast) return Variant::kWithoutLast;
  if (name == kTagWithoutMiddle) return Variant::kWithoutMiddle;
  return name == kTagFirstRewritten ? Variant::kFirstRewritten : Variant::kFirst;
}

}  // namespace

int32_t Content::FailsAt(const std::string& version) const {
  const auto failing = files_fail_at.find(version);
  return failing == files_fail_at.end() ? -1 : failing->second;
}

Release ReleaseInTag(absl::string_view reference) {
  const absl::string_view tagged = WithoutDigest(reference);
  const absl::string_view tag = tagged.substr(tagged.rfind(':') + 1);
  const size_t hyphen = tag.find('-');
  absl::string_view digits = tag.substr(0, hyphen);
  int32_t number = 1;
  if (absl::ConsumePrefix(&digits, kReleasePrefix) && absl::SimpleAtoi(digits, &number))
    return {number, VariantNamed(tag.substr(hyphen + 1))};
  return {.variant = VariantNamed(tag)};
}

std::string WithTag(absl::string_view reference, int32_t release, absl::string_view variant) {
  const std::string prefix = release == 1 ? "" : absl::StrCat(kReleasePrefix, release, "-");
  return absl::StrCat(reference.substr(0, reference.rfind(':') + 1), prefix, variant);
}

absl::string_view WithoutDigest(absl::string_view reference) {
  return reference.substr(0, reference.find('@'));
}

std::string Registry::Resolve(absl::string_view reference) const {
  const absl::string_view pinned = PinnedDigest(reference);
  if (!pinned.empty()) return std::string(pinned);
  const Artifact* tagged = Tagged(reference);
  return tagged != nullptr ? tagged->digest : DigestOfPush(reference, 0);
}

Content Registry::ContentOf(absl::string_view reference, absl::string_view digest) const {
  if (digest.empty()) digest = PinnedDigest(reference);
  const Artifact* pushed = digest.empty() ? Tagged(reference) : WithDigest(digest);
  return pushed != nullptr ? pushed->content : Content{.release = ReleaseInTag(reference)};
}

bool Registry::HasHad(absl::string_view reference, absl::string_view digest) const {
  const Artifact* pushed = WithDigest(digest);
  const bool was_tagged = pushed != nullptr && pushed->tag == reference;
  return was_tagged || Resolve(reference) == digest;
}

bool Registry::IsDeleted(absl::string_view digest) const {
  const Artifact* pushed = WithDigest(digest);
  return pushed != nullptr && pushed->is_deleted;
}

void Registry::AddTag(const std::string& tag, Content content) {
  const int64_t earlier_pushes = std::ranges::count(artifacts_, tag, &Artifact::tag);
  artifacts_.push_back({tag, DigestOfPush(tag, earlier_pushes), std::move(content)});
}

void Registry::MoveTag(const std::string& tag, Content content) {
  if (Tagged(tag) == nullptr) AddTag(tag, ContentOf(tag));
  AddTag(tag, std::move(content));
}

void Registry::Prune(const std::string& tag) {
  const Artifact* current = Tagged(tag);
  for (Artifact& artifact : artifacts_) {
    if (artifact.tag == tag && &artifact != current) artifact.is_deleted = true;
  }
}

void Registry::SetNextDefects(std::vector<Defect> defects) { next_defects_ = std::move(defects); }

Defect Registry::TakeNextDefect() {
  if (next_defects_.empty()) return Defect::kNone;
  const Defect next = next_defects_.front();
  next_defects_.erase(next_defects_.begin());
  return next;
}

base::Hash128 Registry::Digest() const {
  base::Hasher hasher;
  hasher.Int(artifacts_.size());
  for (const auto& [tag, digest, content, is_deleted] : artifacts_) {
    const auto& [release, is_unparsable, schema_fails_at, files_fail_at] = content;
    hasher.Text(tag).Text(digest).Bool(is_deleted);
    hasher.Int(base::Bits(release.number)).Int(static_cast<uint64_t>(release.variant));
    hasher.Bool(is_unparsable).Int(base::Bits(schema_fails_at)).Int(files_fail_at.size());
    for (const auto& [version, fails_at] : files_fail_at)
      hasher.Text(version).Int(base::Bits(fails_at));
  }
  for (const Defect defect : next_defects_) hasher.Int(static_cast<uint64_t>(defect));
  return hasher.Finish();
}

const Registry::Artifact* Registry::Tagged(absl::string_view tag) const {
  const auto has_tag = [&](const Artifact& artifact) { return artifact.tag == tag; };
  const auto latest = std::find_if(artifacts_.rbegin(), artifacts_.rend(), has_tag);
  return latest == artifacts_.rend() ? nullptr : &*latest;
}

const Registry::Artifact* Registry::WithDigest(absl::string_view digest) const {
  const auto has_digest = [&](const Artifact& artifact) { return artifact.digest == digest; };
  const auto found = std::ranges::find_if(artifacts_, has_digest);
  return found == artifacts_.end() ? nullptr : &*found;
}

}  // namespace sim
