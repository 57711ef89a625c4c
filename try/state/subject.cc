#include "try/state/subject.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/state/text.h"

namespace try_ {
namespace {

std::string TitleOfObject(const Subject& object) {
  if (object.name_space.empty() && object.name.empty()) return object.kind;
  return absl::StrCat(object.kind, " ", object.name_space, object.name_space.empty() ? "" : "/",
                      object.name);
}

// The receiver goes between the method and the path.
std::string TitleOfCall(const Subject& call) {
  std::string title = call.name;
  return title.insert(std::min(title.find(' '), title.size()), " " + call.receiver);
}

}  // namespace

std::string WithoutNumbers(const std::string& text) {
  std::string result;
  for (const char c : text) {
    const bool is_number = result.ends_with('*') && absl::ascii_isdigit(c);
    if (!is_number) result += c;
  }
  return result;
}

Subject FamilyOf(Subject subject) {
  for (std::string* part : {&subject.name_space, &subject.name, &subject.receiver})
    *part = WithoutNumbers(*part);
  return subject;
}

std::string KindNameOf(const Subject& subject) {
  switch (subject.type) {
    case Subject::Type::kObject:
      return subject.kind;
    case Subject::Type::kExternalState:
      return "external";
    case Subject::Type::kCommand:
      return "command";
    case Subject::Type::kCall:
      return "call";
    case Subject::Type::kController:
      return "controller";
    case Subject::Type::kWorkload:
      return "workload";
    case Subject::Type::kCluster:
      return "cluster";
  }
  STOPGAP_UNREACHABLE("a subject has an unknown type");
}

std::string TitleOf(const Subject& subject) {
  switch (subject.type) {
    case Subject::Type::kObject:
      return TitleOfObject(subject);
    case Subject::Type::kExternalState:
      return "external state";
    case Subject::Type::kCommand:
      return absl::StrCat("\"", subject.name, "\" in ", subject.receiver);
    case Subject::Type::kCall:
      return TitleOfCall(subject);
    case Subject::Type::kController:
      return "the controller";
    case Subject::Type::kWorkload:
      return "the workload";
    case Subject::Type::kCluster:
      return "the cluster";
  }
  STOPGAP_UNREACHABLE("a subject has an unknown type");
}

std::string UidSymbolOf(const Subject& object) { return absl::StrCat("<", TitleOf(object), ">"); }

std::string AddressSymbolOf(const Subject& object) {
  return absl::StrCat("<address of ", TitleOf(object), ">");
}

bool IsNamedAfter(const Subject& object, const Subject& other) {
  return absl::StrContains(object.name, UidSymbolOf(other));
}

bool Covers(const Subject& glob, const Subject& subject) {
  return glob.type == subject.type && glob.kind == subject.kind &&
         MatchesGlob(glob.name_space, subject.name_space) && MatchesGlob(glob.name, subject.name);
}

std::string SelectorOf(const Subject& subject) {
  return subject.name.empty() ? KindNameOf(subject) : TitleOf(subject);
}

bool Selects(const std::string& selector, const Subject& subject) {
  return selector == KindNameOf(subject) || MatchesGlob(selector, SelectorOf(subject));
}

}  // namespace try_
