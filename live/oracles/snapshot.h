// What a stop leaves, as a person would compare it: the objects of the cluster by the names that
// people call them, the commands that were run in Pods, and what is outside.
//
// A sandbox keeps worlds as they are, byte for byte. Two runs never leave equal bytes, so worlds
// are compared after everything that was made up has been said by what it stands for: a uid is
// "<Task default/a>", and a name that was generated from "a-" is "a-*".

#ifndef LIVE_WORLD_H_
#define LIVE_WORLD_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "live/json.h"
#include "live/run.h"
#include "model/engine/key.h"

namespace live {

struct World {
  model::Key128 key;  // Equal for worlds that only made-up things tell apart.
  std::map<std::string, std::string> objects;  // By title, "Task default/a": as tidy JSON.
  std::vector<std::string> ran;         // "rabbitmqctl ... in Pod default/hello-0", in order.
  std::string outside;                  // The text that --save gave.
  int64_t wishes = 0;                   // How many of the user's were made.
  std::set<std::string> happened = {};  // What --unkind asked for, and is over.
};

// What two undisturbed runs did not agree on, so that it says nothing.
struct Randomness {
  std::map<std::string, std::set<std::string>> fields;  // Paths, by title.
  std::set<std::string> names;                          // "Task default/a-": names that begin so.
  friend bool operator==(const Randomness&, const Randomness&) = default;
};

class Worlds {
 public:
  // Reads what sandboxes keep in `folder`. Of the commands that hold one of `once`, a world also
  // says whether they were run twice.
  explicit Worlds(std::string folder, std::vector<std::string> once = {})
      : folder_(std::move(folder)), once_(std::move(once)) {}

  // The world with this number. It lives until the next call of Ignore.
  const World& Get(const std::string& id);
  // The same, kept in no memory: most worlds are compared by their keys only.
  model::Key128 KeyOf(const std::string& id);

  // Leaves random values out of every comparison from now on.
  void Ignore(Randomness random);
  const Randomness& random() const { return random_; }

  // How a write's object is called: "Task default/a".
  std::string TitleOf(const Did& did);

 private:
  struct Stored;  // An object, read and tidied once.
  class Speaker;

  const Stored& Read(const std::string& hash);
  World Make(const std::string& id);
  model::Key128 KeyOf(const World& world) const;
  std::string GeneratedFrom(const std::string& kind, const std::string& name_space,
                            const std::string& name, const std::string& generated) const;

  std::string folder_;
  std::vector<std::string> once_;
  Randomness random_;
  std::map<std::string, std::shared_ptr<const Stored>> stored_;
  std::map<std::string, World> worlds_;
  std::map<std::string, model::Key128> keys_;
  std::map<std::string, std::string> said_;  // Generated names, as they were said last.
};

}  // namespace live

#endif  // LIVE_WORLD_H_
