// Keeps one kind current in a Cache by listing and then watching it.
//
// See: Reflector in k8s.io/client-go/tools/cache.

#ifndef OPERATOR_RUNTIME_INFORMER_H_
#define OPERATOR_RUNTIME_INFORMER_H_

#include <functional>
#include <string>
#include <thread>

#include "operator/kube/api_client.h"
#include "operator/runtime/cache.h"

namespace ptah::runtime {

class Informer {
 public:
  using Handler = std::function<void(const Change&)>;

  // Starts a thread that calls `handler` after each change to `cache`. It retries all errors with
  // back-off until `stop` is set, which must happen before destruction.
  Informer(const kube::Credentials& credentials, const kube::Latch& stop,
           kube::Collection collection, Cache& cache, Handler handler);

  // Blocks until the first list is in the cache or `stop` is set.
  void AwaitSync() const { synced_.Wait(); }

 private:
  void Run();
  absl::Status ListAndWatch();

  kube::ApiClient client_;
  const kube::Latch& stop_;
  const kube::Collection collection_;
  Cache& cache_;
  const Handler handler_;
  std::string version_;  // Where the watch resumes; empty if a list is needed.
  kube::Latch synced_;
  std::jthread thread_;
};

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_INFORMER_H_
