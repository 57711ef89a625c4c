#include "reports/render/terms.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace reports {
namespace {

constexpr Term kTerms[] = {
    {"accounted", "unaccounted", "said of an Apply whose result is recorded in the status"},
    {"acknowledgment", "acknowledges acknowledged",
     "a user's statement that an Apply with an unclear effect has been dealt with"},
    {"artifact", "", "the schema or the SQL files of a release, in an OCI registry"},
    {"binding", "", "the record of the software versions that run a resource's SQL"},
    {"census", "", "the count of the resources that name one database"},
    {"convention", "conventions",
     "a detail such as a delay, whose change is reported but is no violation"},
    {"envelope", "", "the labels, annotations and Pod template that a claim fixes for its Job"},
    {"epoch", "", "a token that changes when the Lease is taken anew, or with an upgrade"},
    {"fence", "fences fenced", "to rewrite a Lease, so that a delayed attempt to take it fails"},
    {"frame", "", "the result that an executor prints to its log"},
    {"harvest", "harvests harvested", "to read a finished Job's result from its log"},
    {"History", "", "the read-only Job that lists the migrations that a database has applied"},
    {"invariant", "invariants", "an internal safety condition on which the guarantees rely"},
    {"Observe", "", "the read-only Job that compares a database with its schema"},
    {"Plan", "", "the read-only Job that computes the SQL to apply, which is the plan"},
    {"projection", "", "the copy of a plan in ConfigMaps, which the executor mounts"},
    {"proof", "", "the read-only Jobs that check the database after a schema's Apply"},
    {"reading", "readings", "an operation whose Job only reads, and so is safe to repeat"},
    {"realm", "realms", "a database, which an operation locks by holding its Lease"},
    {"Resolve", "", "the read-only Job that finds the digest behind a release's tag"},
    {"retire", "retires retired retirement",
     "to end a claim or a plan, and remove it from the status"},
    {"rotation", "rotates rotated",
     "the switch of a resource to new software versions after an upgrade"},
    {"settle", "settles settled unsettled settlement",
     "to close an Apply's record, once the database was read or a user has decided"},
    {"snapshot", "", "the Pod template that the claim fixes before its Job is created"},
    {"spend", "spends spent", "to mark an approval as used, so that no other Apply can use it"},
    {"stage", "stages staged", "to note in the status that the Lease is still to be released"},
    {"unresolved", "", "said of a migration's Apply whose effect is unknown or partial"},
    {"Verify", "", "the read-only Job that checks a release's signature"},
    {"what-if", "", "a test script that edits a stored state and checks the operator's response"},
};

bool IsWordOf(const Term& term, absl::string_view word) {
  const std::vector<absl::string_view> forms = absl::StrSplit(term.forms, ' ', absl::SkipEmpty());
  return word == term.name || absl::c_linear_search(forms, word);
}

}  // namespace

absl::Span<const Term> Terms() { return kTerms; }

std::vector<Term> TermsIn(absl::string_view text) {
  std::vector<Term> used;
  for (absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" \n,;:()'\""))) {
    absl::ConsumeSuffix(&word, ".");
    const auto has_word = [&](const Term& term) { return IsWordOf(term, word); };
    const Term* term = absl::c_find_if(kTerms, has_word);
    if (term != std::end(kTerms) && absl::c_none_of(used, has_word)) used.push_back(*term);
  }
  return used;
}

}  // namespace reports
