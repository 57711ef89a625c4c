#include "try/faults/edits.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace try_ {

const protocol::Edit* EditOf(const RunRequest& request) {
  const bool has_one = !request.faults.empty() && request.faults[0].has_edit();
  return has_one ? &request.faults[0].edit() : nullptr;
}

RunRequest Reversed(RunRequest request) {
  protocol::Edit& edit = *request.faults.at(0).mutable_edit();
  edit.set_is_reverted(!edit.is_reverted());
  return request;
}

Subject SampleOf(const protocol::Edit& edit) {
  const std::vector<std::string> parts = absl::StrSplit(edit.object(), '/');
  return ObjectNamed(parts[0].substr(0, parts[0].find('.')), parts.size() > 2 ? parts[1] : "",
                     parts.back());
}

std::string FieldTitleOf(const protocol::Edit& edit) {
  return absl::StrCat(TitleOf(SampleOf(edit)), " ", edit.field());
}

std::vector<protocol::Edit> EditsOfSamples(std::vector<protocol::Edit> edits,
                                           const RunRecord& reference) {
  std::set<Subject> touched;
  for (const WriteRecord& write : reference.writes) {
    if (write.by() == WriteRecord::CONTROLLER && write.changed())
      touched.insert(ObjectNamed(write.kind(), write.namespace_(), write.name()));
  }
  for (const protocol::ClusterView& view : reference.observations.views()) {
    std::set<std::string> owners;
    for (const protocol::ObjectView& one : view.objects()) owners.insert_range(one.owner_uids());
    for (const protocol::ObjectView& one : view.objects()) {
      if (owners.contains(one.uid()))
        touched.insert(ObjectNamed(one.kind(), one.namespace_(), one.name()));
    }
  }
  std::erase_if(edits, [&](const protocol::Edit& one) { return !touched.contains(SampleOf(one)); });
  return edits;
}

}  // namespace try_
