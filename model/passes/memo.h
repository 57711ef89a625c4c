// PassMemo memoizes Reconcile calls as a decision tree of calls and responses.
//
// A pass is determined by its Key and the responses it receives. The memo executes the recorded
// calls against the current environment and follows the branch that matches each response. The
// controller runs only if there is no such branch. Either way the environment sees the same calls,
// so fault injection and checking are unaffected.
//
// The memo notices if the controller proves nondeterministic (memory-is-lost-in-a-crash). To detect
// this, a sample of cache hits is also rerun on the real controller.
//
// See: docs/internals/design.md.

#ifndef MODEL_PASSES_MEMO_H_
#define MODEL_PASSES_MEMO_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/hash.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/entry.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/memory.h"
#include "lifecycle/api/reconcile.h"
#include "sim/values/cow.h"

namespace model {

// The result of a pass and the process memory after it.
struct PassEnd {
  lifecycle::api::PassResult result;
  sim::Cow<lifecycle::api::Memory> memory;
};

// Whether two responses are equal. Objects are interned, so they are compared by pointer.
bool SameResponse(const lifecycle::api::Response& a, const lifecycle::api::Response& b);
// Whether two calls are equal, ignoring their source locations.
bool SameCall(const lifecycle::api::Call& a, const lifecycle::api::Call& b);

class PassMemo {
 public:
  // Runs the real controller for one pass against `env`, updating `memory`.
  using Code = std::function<lifecycle::api::PassResult(lifecycle::api::Env& env,
                                                        lifecycle::api::Memory& memory)>;

  PassMemo();
  ~PassMemo();
  PassMemo(const PassMemo&) = delete;
  PassMemo& operator=(const PassMemo&) = delete;

  // The inputs of a pass other than its responses. Design and timing are fixed for each memo.
  struct Key {
    const lifecycle::api::Key& resource;
    const lifecycle::api::Configuration& configuration;
    const sim::Cow<lifecycle::api::Memory>& memory;
    const lifecycle::api::EntryPoint* entry = nullptr;
    base::Hash128 request = {};  // Its digest, if the entry handles one.
  };

  // Executes one pass against `env`, calling `code` on a cache miss. Each call reaches `env` once.
  PassEnd Run(const Key& key, lifecycle::api::Env& env, const Code& code);

  // Renews the allowance of memory. The memo forgets everything if one scenario uses that up.
  void BeginScenario();

  // Reruns every later pass, instead of a sample.
  void VerifyEveryPass() { verifies_every_pass_ = true; }

  // Returns how the controller first departed from an earlier pass with the same responses, or an
  // empty string. The results since that pass are invalid. Clears the memo if there are any.
  std::string TakeNondeterminism();

  // The number of calls to Run(), and the number of cache misses among them.
  uint64_t passes() const { return passes_; }
  uint64_t executed() const { return executed_; }

 private:
  struct Node;
  struct Edge;
  struct Roots;
  class Recorder;
  class Rerun;

  Node& RootOf(const Key& key);
  void CheckSample(const Key& key, const std::vector<const Edge*>& way, const Node& end,
                   const Code& code);

  std::unique_ptr<Roots> roots_;
  bool verifies_every_pass_ = false;
  std::string nondeterminism_;
  uint64_t passes_ = 0;
  uint64_t executed_ = 0;
};

}  // namespace model

#endif  // MODEL_PASSES_MEMO_H_
