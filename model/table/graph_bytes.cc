#include "model/table/graph_bytes.h"

#include <cstring>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "base/check.h"

namespace model::table {
namespace {

// Passes the memory of each field to a function, which either reads or fills it. One list of fields
// thus serves both directions. After a struct gains a field, its structured binding does not
// compile until the field is listed.
class GraphArchive {
 public:
  explicit GraphArchive(absl::FunctionRef<void(void* data, size_t size)> copy) : copy_(copy) {}

  template <class... Values>
  void Copy(Values&... values) {
    (CopyOne(values), ...);
  }

 private:
  template <class Value>
    requires std::is_trivially_copyable_v<Value>
  void CopyOne(Value& value) {
    copy_(&value, sizeof value);
  }

  template <class Container>
  void CopySize(Container& container) {
    size_t size = container.size();
    CopyOne(size);
    container.resize(size);
  }

  void CopyOne(std::string& text) {
    CopySize(text);
    copy_(text.data(), text.size());
  }

  template <class Element>
  void CopyOne(std::vector<Element>& elements) {
    CopySize(elements);
    for (Element& element : elements) CopyOne(element);
  }

  void CopyOne(WriteSet& writes) {
    std::vector<Write> members(writes.begin(), writes.end());
    CopyOne(members);
    for (const Write write : members) writes |= write;
  }

  void CopyOne(Action& action) {
    auto& [role, phrase, records_unknown] = action;
    Copy(role, phrase, records_unknown);
  }

  void CopyOne(StoredWrite& write) {
    auto& [writes, action, hazards, facts, stages_release, after_fault, claim, opens, before,
           after] = write;
    Copy(writes, action, hazards, facts, stages_release, after_fault, claim, opens, before, after);
  }

  void CopyOne(Edge& edge) {
    auto& [kind, from, to, step, fault_free, unprompted, disturbance, elapsed_ms, act, writes] =
        edge;
    Copy(kind, from, to, step, fault_free, unprompted, disturbance, elapsed_ms, act, writes);
  }

  void CopyOne(Node& node) {
    auto& [facts, job_template, deadline, faults, ended, has_lasting_failure, edges] = node;
    Copy(facts, job_template, deadline, faults, ended, has_lasting_failure, edges);
  }

  void CopyOne(Arrival& arrival) {
    auto& [from, hop, picks, key] = arrival;
    Copy(from, hop, picks, key);
  }

  void CopyOne(Graph& graph) {
    auto& [scenario, nodes, arrivals, violated] = graph;
    Copy(scenario, nodes, arrivals, violated);
  }

  const absl::FunctionRef<void(void*, size_t)> copy_;
};

}  // namespace

std::string GraphToBytes(absl::StatusOr<Graph> graph) {
  std::string bytes;
  const auto append = [&](void* data, size_t size) {
    bytes.append(static_cast<char*>(data), size);
  };
  absl::StatusCode code = graph.status().code();
  std::string message(graph.status().message());
  Graph value = std::move(graph).value_or(Graph());
  GraphArchive(append).Copy(code, message, value);
  return bytes;
}

absl::StatusOr<Graph> GraphFromBytes(absl::string_view bytes) {
  const auto consume = [&](void* data, size_t size) {
    STOPGAP_CHECK(size <= bytes.size(), "the bytes of a graph end early");
    std::memcpy(data, bytes.data(), size);
    bytes.remove_prefix(size);
  };
  absl::StatusCode code = absl::StatusCode::kOk;
  std::string message;
  Graph graph;
  GraphArchive(consume).Copy(code, message, graph);
  STOPGAP_CHECK(bytes.empty(), "bytes follow the end of a graph");
  if (code != absl::StatusCode::kOk) return absl::Status(code, message);
  return graph;
}

}  // namespace model::table
