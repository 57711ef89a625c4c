#include "sim/apiserver/recording/recording.h"

#include <google/protobuf/descriptor.h>

#include <array>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/status_macros.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/apiserver/api_server.h"
#include "sim/apiserver/interner.h"
#include "sim/state/world.h"
#include "sim/state/world_hooks.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// ---- Parsing ----

constexpr int kOwnersMax = 100;
constexpr char kNamespace[] = "recorded";
constexpr char kLabel[] = "label";
constexpr std::array<const char*, 2> kFinalizers = {"operator.ptah.run/active-operation",
                                                    "example.dev/other"};
constexpr char kOtherUid[] = "00000000-0000-0000-0000-000000000000";
constexpr int64_t kStartMs = 1'700'000'000'000;

struct Column {
  absl::string_view name;
  std::string RecordedWrite::* text = nullptr;
  // Set instead for a column of the sent or the resulting object.
  std::string RecordedObject::* field = nullptr;
  bool is_after = false;
  // The allowed values. Empty: any.
  std::vector<absl::string_view> words;
};

const std::vector<Column>& Columns() {
  using Write = RecordedWrite;
  using Object = RecordedObject;
  static const auto* const columns = new std::vector<Column>{
      {"sequence", &Write::sequence, nullptr, false, {}},
      {"verb", &Write::verb, nullptr, false, {"create", "update", "patch", "delete"}},
      {"subresource", &Write::subresource, nullptr, false, {"", "status"}},
      {"name", &Write::name, nullptr, false, {}},
      {"label", nullptr, &Object::label, false, {}},
      {"finalizers", nullptr, &Object::finalizers, false, {"", "0", "1", "2", "3"}},
      {"owners", nullptr, &Object::owners, false, {}},
      {"interval", nullptr, &Object::interval, false, {}},
      {"suspend", nullptr, &Object::suspend, false, {"", "0", "1"}},
      {"phase", nullptr, &Object::phase, false, {}},
      {"version", &Write::version, nullptr, false, {"none", "current", "stale", "other"}},
      {"uid", &Write::uid, nullptr, false, {"none", "current", "stale", "other"}},
      {"special",
       &Write::special,
       nullptr,
       false,
       {"", "generation", "creation", "name", "deletion"}},
      {"code", nullptr, nullptr, false, {}},
      {"reason", nullptr, nullptr, false, {}},
      {"message", nullptr, nullptr, false, {}},
      {"moved", nullptr, nullptr, false, {"0", "1"}},
      {"after.generation", nullptr, &Object::generation, true, {}},
      {"after.label", nullptr, &Object::label, true, {}},
      {"after.finalizers", nullptr, &Object::finalizers, true, {"", "0", "1", "2", "3"}},
      {"after.owners", nullptr, &Object::owners, true, {}},
      {"after.interval", nullptr, &Object::interval, true, {}},
      {"after.suspend", nullptr, &Object::suspend, true, {"", "0", "1"}},
      {"after.phase", nullptr, &Object::phase, true, {}},
      {"after.deleting", nullptr, &Object::deleting, true, {"", "0", "1"}},
  };
  return *columns;
}

absl::Status Wrong(int line, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat("line ", line, ": ", what));
}

absl::Status CheckHeader(const std::vector<absl::string_view>& names) {
  const std::vector<Column>& columns = Columns();
  for (size_t i = 0; i < columns.size(); ++i) {
    if (i < names.size() && names[i] == columns[i].name) continue;
    return Wrong(1, absl::StrCat("column ", i + 1, " has to be \"", columns[i].name, "\", not \"",
                                 i < names.size() ? names[i] : "", "\""));
  }
  if (names.size() == columns.size()) return absl::OkStatus();
  return Wrong(1, absl::StrCat("unexpected column \"", names[columns.size()], "\""));
}

bool IsCount(const std::string& text, int most) {
  int count = 0;
  return absl::SimpleAtoi(text, &count) && count >= 0 && count <= most;
}

absl::StatusOr<RecordedWrite> ReadWrite(int line, absl::string_view text) {
  const std::vector<Column>& columns = Columns();
  const std::vector<std::string> cells = absl::StrSplit(text, '\t');
  if (cells.size() != columns.size()) {
    return Wrong(line, absl::StrCat("it has ", cells.size(), " columns, not ", columns.size()));
  }
  RecordedWrite write;
  write.line = line;
  RecordedObject after;
  for (size_t i = 0; i < columns.size(); ++i) {
    const Column& column = columns[i];
    const std::string& cell = cells[i];
    const auto wrong = [&](absl::string_view expected) {
      return Wrong(line,
                   absl::StrCat("column \"", column.name, "\" is \"", cell, "\", not ", expected));
    };
    if (!column.words.empty() &&
        std::find(column.words.begin(), column.words.end(), cell) == column.words.end()) {
      return wrong(absl::StrCat("one of \"", absl::StrJoin(column.words, "\", \""), "\""));
    }
    if (absl::EndsWith(column.name, "owners") && !cell.empty() && !IsCount(cell, kOwnersMax)) {
      return wrong("a number of owners");
    }
    if (column.text != nullptr) write.*column.text = cell;
    if (column.field != nullptr) (column.is_after ? after : write.sent).*column.field = cell;
    if (column.name == "code") {
      if (!IsCount(cell, 599)) return wrong("an HTTP status code");
      write.real.code = cell;
    }
    if (column.name == "reason") write.real.reason = cell;
    if (column.name == "message") write.real.message = cell;
    if (column.name == "moved") write.real.moved = cell == "1";
  }
  if (write.sequence.empty()) return Wrong(line, "the sequence is missing");
  if (write.name.empty()) return Wrong(line, "the object name is missing");
  if (!write.subresource.empty() && (write.verb == "create" || write.verb == "delete")) {
    return Wrong(line, absl::StrCat("a status has no ", write.verb));
  }
  if (!(after == RecordedObject())) {
    if (!IsCount(after.generation, 1'000'000)) {
      return Wrong(line, "column \"after.generation\" gives no generation of the stored object");
    }
    write.real.after = std::move(after);
  }
  return write;
}

// ---- Replay ----

api::FieldPath PathTo(std::initializer_list<const char*> names) {
  api::FieldPath path;
  const google::protobuf::Descriptor* message = api::PtahSchema::descriptor();
  for (const char* name : names) {
    path.fields.push_back(message->FindFieldByName(name));
    message = path.fields.back()->message_type();
  }
  return path;
}

int CountOf(const std::string& text) {
  int count = 0;
  return absl::SimpleAtoi(text, &count) ? count : 0;
}

class Player {
 public:
  Player() : server_(interner_, {}, WorldHooks()) { world_.now_ms = kStartMs; }

  RecordedOutcome Send(const RecordedWrite& write) {
    world_.now_ms += 1000;
    const api::Key key{api::Kind::kPtahSchema, kNamespace, write.name};
    const Entry* before = world_.Find(key);
    const api::Version previous = before == nullptr ? 0 : before->version;
    const api::Response response = server_.Write(world_, RequestOf(write, key, before));
    RecordedOutcome outcome;
    if (response.status.ok()) {
      outcome.code = write.verb == "create" ? "201" : "200";
    } else {
      const api::ApiError error = *api::ApiErrorOf(response.status);
      outcome.code = absl::StrCat(error.code);
      outcome.reason = error.reason;
      outcome.message = error.message;
    }
    const Entry* after = world_.Find(key);
    outcome.moved = previous != (after == nullptr ? 0 : after->version);
    outcome.after = TextOf(key);
    return outcome;
  }

  // Returns the stored object in the recording's format.
  std::optional<RecordedObject> TextOf(const api::Key& key) const {
    const Entry* entry = world_.Find(key);
    if (entry == nullptr) return std::nullopt;
    const auto& schema = entry->object->As<api::PtahSchema>();
    const api::ObjectMeta& meta = schema.metadata();
    int finalizers = 0;
    for (size_t bit = 0; bit < kFinalizers.size(); ++bit) {
      for (const std::string& one : meta.finalizers()) {
        if (one == kFinalizers[bit]) finalizers |= 1 << bit;
      }
    }
    const auto label = meta.labels().find(kLabel);
    return RecordedObject{.generation = absl::StrCat(meta.generation()),
                          .label = label == meta.labels().end() ? "" : label->second,
                          .finalizers = absl::StrCat(finalizers),
                          .owners = absl::StrCat(meta.owner_references_size()),
                          .interval = schema.spec().policy().drift_severity(),
                          .suspend = schema.spec().policy().transaction_mode(),
                          .phase = schema.status().phase(),
                          .deleting = meta.deletion_timestamp_ms() != 0 ? "1" : "0"};
  }

 private:
  api::Request RequestOf(const RecordedWrite& write, const api::Key& key,
                         const Entry* stored) const {
    api::Request request;
    request.verb = write.verb == "create"   ? api::Verb::kCreate
                   : write.verb == "update" ? api::Verb::kUpdate
                   : write.verb == "patch"  ? api::Verb::kPatch
                                            : api::Verb::kDelete;
    request.key = key;
    request.subresource =
        write.subresource == "status" ? api::Subresource::kStatus : api::Subresource::kMain;
    request.sender = "recorder";
    // For a missing object, any version or UID is a mismatch.
    const api::Version current = stored == nullptr ? 1 : stored->version;
    if (write.version != "none")
      request.version = write.version == "current" ? current : current + 1;
    if (write.uid != "none") {
      request.uid = write.uid == "current" && stored != nullptr
                        ? api::MetaOf(*stored->object->message).uid()
                        : kOtherUid;
    }
    if (request.verb != api::Verb::kDelete) SetBody(write, stored, request);
    // The server assigns the UID on create.
    if (request.verb == api::Verb::kCreate) request.uid.clear();
    return request;
  }

  static void SetBody(const RecordedWrite& write, const Entry* stored, api::Request& request) {
    api::PtahSchema body;
    api::ObjectMeta& meta = *body.mutable_metadata();
    meta.set_name(write.name);
    meta.set_namespace_(kNamespace);
    if (!write.sent.label.empty()) (*meta.mutable_labels())[kLabel] = write.sent.label;
    for (size_t bit = 0; bit < kFinalizers.size(); ++bit) {
      if (CountOf(write.sent.finalizers) >> bit & 1) meta.add_finalizers(kFinalizers[bit]);
    }
    for (int i = 0; i < CountOf(write.sent.owners); ++i) {
      api::OwnerReference* owner = meta.add_owner_references();
      owner->set_api_version("v1");
      owner->set_kind("ConfigMap");
      owner->set_name(absl::StrCat("o", i));
      owner->set_uid(absl::StrCat("o", i));
      owner->set_controller(true);
    }
    // Any spec fields will do. These two are strings, so absent and false differ as they do in
    // JSON.
    body.mutable_spec()->mutable_policy()->set_drift_severity(write.sent.interval);
    body.mutable_spec()->mutable_policy()->set_transaction_mode(write.sent.suspend);
    if (!write.sent.phase.empty()) body.mutable_status()->set_phase(write.sent.phase);

    api::FieldPath label = PathTo({"metadata", "labels"});
    label.map_key = kLabel;
    request.changed = {label,
                       PathTo({"metadata", "finalizers"}),
                       PathTo({"metadata", "owner_references"}),
                       PathTo({"spec", "policy", "drift_severity"}),
                       PathTo({"spec", "policy", "transaction_mode"}),
                       write.sent.phase.empty() ? PathTo({"status"}) : PathTo({"status", "phase"})};
    if (write.special == "generation") {
      meta.set_generation(77);
      request.changed.push_back(PathTo({"metadata", "generation"}));
    } else if (write.special == "creation") {
      meta.set_creation_timestamp_ms(kStartMs - 1000);
      request.changed.push_back(PathTo({"metadata", "creation_timestamp_ms"}));
    } else if (write.special == "name") {
      meta.set_name("other");
      request.changed.push_back(PathTo({"metadata", "name"}));
    } else if (write.special == "deletion") {
      const bool is_deleting =
          stored != nullptr && api::MetaOf(*stored->object->message).deletion_timestamp_ms() != 0;
      if (!is_deleting) meta.set_deletion_timestamp_ms(kStartMs);
      request.changed.push_back(PathTo({"metadata", "deletion_timestamp_ms"}));
    }
    // The URL of a create names no object.
    if (request.verb == api::Verb::kCreate) request.key.name = meta.name();
    if (request.verb != api::Verb::kPatch) request.changed.clear();
    request.body = std::make_shared<api::PtahSchema>(std::move(body));
  }

  Interner interner_;
  ApiServer server_;
  World world_;
};

bool Agree(const RecordedOutcome& a, const RecordedOutcome& b) {
  return a.code == b.code && a.reason == b.reason && a.moved == b.moved && a.after == b.after;
}

// ---- Reporting ----

std::string DescribeObject(const std::optional<RecordedObject>& object) {
  if (!object.has_value()) return "nothing";
  const auto or_none = [](const std::string& text) { return text.empty() ? "none" : text; };
  return absl::StrCat("generation ", object->generation, ", label ", or_none(object->label),
                      ", finalizers ", object->finalizers, ", owners ", object->owners,
                      ", interval ", or_none(object->interval), ", suspend ",
                      or_none(object->suspend), ", phase ", or_none(object->phase),
                      object->deleting == "1" ? ", being deleted" : "");
}

std::string DescribeOutcome(const RecordedOutcome& outcome) {
  return absl::StrCat(outcome.code, outcome.reason.empty() ? "" : " ", outcome.reason,
                      outcome.message.empty() ? "" : ": ", outcome.message, "\n      ",
                      outcome.moved ? "stored (changed): " : "stored (unchanged): ",
                      DescribeObject(outcome.after), "\n");
}

std::string DescribeRequest(const RecordedWrite& write) {
  std::string text =
      absl::StrCat(write.verb, " ", write.subresource.empty() ? "" : "the status of ", "\"",
                   write.name, "\" (version ", write.version, ", uid ", write.uid);
  if (!write.special.empty()) absl::StrAppend(&text, ", with another ", write.special);
  absl::StrAppend(&text, ")");
  if (write.verb == "delete") return text;
  RecordedObject sent = write.sent;
  const auto or_none = [](const std::string& value) { return value.empty() ? "none" : value; };
  return absl::StrCat(text, "\n    sent: label ", or_none(sent.label), ", finalizers ",
                      or_none(sent.finalizers), ", owners ", or_none(sent.owners), ", interval ",
                      or_none(sent.interval), ", suspend ", or_none(sent.suspend), ", phase ",
                      or_none(sent.phase));
}

}  // namespace

absl::StatusOr<std::vector<RecordedWrite>> ReadRecording(absl::string_view text) {
  std::vector<RecordedWrite> writes;
  int line = 0;
  for (absl::string_view row : absl::StrSplit(absl::StripSuffix(text, "\n"), '\n')) {
    ++line;
    row = absl::StripSuffix(row, "\r");
    if (line == 1) {
      RETURN_IF_ERROR(CheckHeader(absl::StrSplit(row, '\t')));
      continue;
    }
    ASSIGN_OR_RETURN(RecordedWrite write, ReadWrite(line, row));
    writes.push_back(std::move(write));
  }
  if (writes.empty()) return Wrong(line, "no request follows");
  return writes;
}

RecordingVerdict CheckRecording(const std::vector<RecordedWrite>& writes) {
  RecordingVerdict verdict;
  verdict.requests = static_cast<int>(writes.size());
  std::unique_ptr<Player> player;
  const RecordedWrite* first = nullptr;  // The first write of the current sequence.
  bool differs = false;
  for (const RecordedWrite& write : writes) {
    if (first == nullptr || first->sequence != write.sequence) {
      ++verdict.sequences;
      first = &write;
      differs = false;
      player = std::make_unique<Player>();
    }
    if (differs) continue;
    const std::optional<RecordedObject> previous =
        player->TextOf({api::Kind::kPtahSchema, kNamespace, write.name});
    const RecordedOutcome ours = player->Send(write);
    if (Agree(ours, write.real)) continue;
    differs = true;
    if (verdict.differing++ > 0) continue;
    verdict.first = absl::StrCat("line ", write.line, ", request ", write.line - first->line + 1,
                                 " of sequence ", write.sequence, ": ", DescribeRequest(write),
                                 "\n    stored before: ", DescribeObject(previous),
                                 "\n    a real server: ", DescribeOutcome(write.real),
                                 "    this server:   ", DescribeOutcome(ours));
  }
  return verdict;
}

}  // namespace sim
