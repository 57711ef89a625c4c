// Identifies the thing that a difference, an effect or a fault is about.

#ifndef TRY_STATE_SUBJECT_H_
#define TRY_STATE_SUBJECT_H_

#include <compare>
#include <cstdint>
#include <string>

namespace try_ {

// Names are canonical: "*" stands for a generated part, and "*2" for that of a second object with
// an alike name (renamer.h).
struct Subject {
  enum class Type : uint8_t {
    kObject,         // In the cluster. Without a name, it stands for all objects of its kind.
    kExternalState,  // The dependency's dump and the stubs' files.
    kCommand,        // Executed in a Pod.
    kCall,           // A request to the application.
    kController,
    kWorkload,
    kCluster,  // As a whole.
  };
  Type type = Type::kObject;
  std::string kind = {};        // Only for kObject; see protocol::Facts::kind.
  std::string name_space = {};  // The same. Empty if the object has none.
  std::string name = {};        // Of an object; or `rabbitmqctl ...`; or `POST /users`.
  std::string receiver = {};    // Of a command or call, as a title: "Pod default/a-0".
  friend auto operator<=>(const Subject&, const Subject&) = default;
};

// A field of a subject, or the whole subject if `path` is empty.
struct Place {
  Subject subject = {};
  std::string path = {};
  friend auto operator<=>(const Place&, const Place&) = default;
};

inline Subject ObjectNamed(const std::string& kind, const std::string& name_space,
                           const std::string& name) {
  return {.kind = kind, .name_space = name_space, .name = name};
}

inline Subject ExternalState() { return {.type = Subject::Type::kExternalState}; }

// Turns "a-*3" into "a-*".
std::string WithoutNumbers(const std::string& text);

// Returns the subject without numbers, which objects with alike generated names share.
Subject FamilyOf(Subject subject);

// Returns an object's kind, or else the word for the type in config::Match::object: "external".
std::string KindNameOf(const Subject& subject);

// Returns the name in reports: `Task default/a`, `"rabbitmqctl ..." in Pod default/a-0`,
// `POST Service default/a /users` or `the controller`.
std::string TitleOf(const Subject& subject);

// Returns the text that replaces an object's UID: "<Task default/a>".
std::string UidSymbolOf(const Subject& object);

// The same for its IP address: "<address of Pod default/a-0>".
std::string AddressSymbolOf(const Subject& object);

// Returns whether the name of `object` contains the UID of `other`, as a volume's does its claim's.
bool IsNamedAfter(const Subject& object, const Subject& other);

// Returns whether `subject` equals `glob`, in whose namespace and name "*" matches any text.
bool Covers(const Subject& glob, const Subject& subject);

// Returns an item of config::Match::object that selects the subject.
std::string SelectorOf(const Subject& subject);

// Returns whether an item of config::Match::object selects the subject.
bool Selects(const std::string& selector, const Subject& subject);

}  // namespace try_

#endif  // TRY_STATE_SUBJECT_H_
