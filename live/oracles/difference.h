// What tells two worlds apart, in the user's own objects and field names.

#ifndef LIVE_DIFFERENCE_H_
#define LIVE_DIFFERENCE_H_

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "live/world.h"

namespace live {

struct Difference {
  enum class What : uint8_t {
    kMissing,     // The object should be there.
    kLeftOver,    // It should not.
    kField,       // It is there, with another value in a field.
    kNotRun,      // A command was never run in a Pod.
    kRunTwice,    // A command was run more often than it may be.
    kOutside,     // What --save gave is another text.
    kOutdated,    // A status says ready, and is about an older version of its object.
    kRule,        // One of the user's rules does not hold.
    kNeverGone,   // An object is being deleted, and nobody lets it go.
    kNeverQuiet,  // The controller goes on for ever.
    kEnded,       // The controller ends by itself.
  };
  What what = What::kField;
  std::string object = {};  // "Task default/a"; or the command.
  std::string field = {};   // "status.phase".
  std::string expected = {};
  std::string found = {};
  std::string owner = {};  // Of an object that is missing or left over: what it belongs to.
  friend auto operator<=>(const Difference&, const Difference&) = default;
};
using Differences = std::vector<Difference>;

// In what `found` differs from `expected`.
Differences Compare(const World& expected, const World& found);

// What is wrong with a world in which all is quiet, whatever one compares it with.
Differences Unfinished(const World& world);

// Whether a field differs in values such as passwords, digests and ids, which nobody would take for
// a state of something.
bool LooksRandom(const Difference& difference);

// Which fields are learnt from two worlds. On the way a field may differ only because one run was
// further than the other; in the end no such thing is left.
enum class Learnt : uint8_t { kAllFields, kRandomFields };

// What two undisturbed runs tell apart although nothing went wrong, added to what is known. Names
// that were chosen at random are found first: as long as there are some, fields are left alone,
// since objects can't be told to be the same ones.
Randomness Learn(const World& one, const World& other, Learnt learnt, Randomness known);

// One line, without the object: "status.phase is "Ready" instead of "Failed"".
std::string Say(const Difference& difference);

}  // namespace live

#endif  // LIVE_DIFFERENCE_H_
