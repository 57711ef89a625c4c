// The simulated OCI registry: artifacts by digest, and the tags that point at them.
//
// An artifact never changes. A push moves a tag, and the earlier artifact stays until a user
// deletes it. A tag that nobody has pushed has a good artifact of the release that its name says,
// so that any edit of a reference leads to an artifact.

#ifndef SIM_STATE_REGISTRY_H_
#define SIM_STATE_REGISTRY_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "base/hash.h"

namespace sim {

// Variants of a migration artifact: the original, one without the last file, one without the file
// in the middle, and one with a modified first file. Users switch only after the affected file is
// applied, so all variants have the same pending files.
enum class Variant : uint8_t { kFirst, kWithoutLast, kWithoutMiddle, kFirstRewritten };
inline constexpr char kTagWithoutLast[] = "v0";
inline constexpr char kTagWithoutMiddle[] = "v1-gap";
inline constexpr char kTagFirst[] = "v1";
inline constexpr char kTagFirstRewritten[] = "v1-rewritten";

// The effect that an artifact has on a database, once it is applied. sim::Database has the
// statements and files of each release.
struct Release {
  int32_t number = 1;
  Variant variant = Variant::kFirst;
  friend auto operator<=>(const Release&, const Release&) = default;
};

// What an artifact holds: a release, and its defects. One artifact serves both families.
struct Content {
  Release release = {};
  bool is_unparsable = false;
  // The index of the schema's statement that the database always rejects, or -1.
  int32_t schema_fails_at = -1;
  // The same for each migration file that has such a statement, by version.
  std::map<std::string, int32_t> files_fail_at = {};

  // Returns the index of the file's failing statement, or -1.
  int32_t FailsAt(const std::string& version) const;
};

// A mistake that the author of an artifact makes in the statements of its release.
enum class Defect : uint8_t { kNone, kUnparsable, kFirstStatementFails, kLastStatementFails };

// Returns the release that the tag of an OCI reference names: the first for "orders:v1", and the
// second without its last file for "orders:release2-v0".
Release ReleaseInTag(absl::string_view reference);
// Returns `reference` with the tag of another release and variant, such as 2 and kTagFirst.
std::string WithTag(absl::string_view reference, int32_t release, absl::string_view variant);
// Returns "orders:v1" for "orders:v1@sha256:...", and for "orders:v1".
absl::string_view WithoutDigest(absl::string_view reference);

class Registry {
 public:
  // Returns the digest that `reference` pins, or else the one that its tag has now.
  std::string Resolve(absl::string_view reference) const;
  // Returns the content of `digest`, or that of Resolve(reference) if `digest` is empty.
  Content ContentOf(absl::string_view reference, absl::string_view digest = {}) const;
  // Whether the tag of `reference` has `digest`, or had it earlier.
  bool HasHad(absl::string_view reference, absl::string_view digest) const;
  bool IsDeleted(absl::string_view digest) const;

  // Stores `content` under a new digest, and points `tag` at it. A new tag has no earlier artifact.
  void AddTag(const std::string& tag, Content content);
  void MoveTag(const std::string& tag, Content content);
  // Deletes the artifacts that `tag` no longer points at.
  void Prune(const std::string& tag);

  // The defects of the artifacts that users will build, in order. Any further ones have none.
  void SetNextDefects(std::vector<Defect> defects);
  Defect TakeNextDefect();

  base::Hash128 Digest() const;

 private:
  struct Artifact {
    std::string tag;
    std::string digest;
    Content content;
    bool is_deleted = false;
  };

  // Return null if no user has pushed it.
  const Artifact* Tagged(absl::string_view tag) const;
  const Artifact* WithDigest(absl::string_view digest) const;

  std::vector<Artifact> artifacts_;  // In the order of their pushes.
  std::vector<Defect> next_defects_;
};

}  // namespace sim

#endif  // SIM_STATE_REGISTRY_H_
