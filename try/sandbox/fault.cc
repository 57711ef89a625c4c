#include "try/sandbox/fault.h"

#include <compare>
#include <string>

#include "base/check.h"

namespace try_ {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

std::strong_ordering CompareMessages(const Message& a, const Message& b);

std::strong_ordering CompareField(const FieldDescriptor* field, const Message& a,
                                  const Message& b) {
  STOPGAP_CHECK(!field->is_repeated(), "a fault has no lists");
  const google::protobuf::Reflection& access = *a.GetReflection();
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return access.GetBool(a, field) <=> access.GetBool(b, field);
    case FieldDescriptor::CPPTYPE_INT32:
      return access.GetInt32(a, field) <=> access.GetInt32(b, field);
    case FieldDescriptor::CPPTYPE_UINT32:
      return access.GetUInt32(a, field) <=> access.GetUInt32(b, field);
    case FieldDescriptor::CPPTYPE_ENUM:
      return access.GetEnumValue(a, field) <=> access.GetEnumValue(b, field);
    case FieldDescriptor::CPPTYPE_STRING:
      return access.GetString(a, field) <=> access.GetString(b, field);
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return CompareMessages(access.GetMessage(a, field), access.GetMessage(b, field));
    default:
      STOPGAP_UNREACHABLE("a field of a fault has a type that cannot be compared");
  }
}

std::strong_ordering CompareMessages(const Message& a, const Message& b) {
  const google::protobuf::Descriptor& type = *a.GetDescriptor();
  for (int at = 0; at < type.field_count(); ++at) {
    if (type.field(at)->message_type() == protocol::WriteName::descriptor()) continue;
    const std::strong_ordering order = CompareField(type.field(at), a, b);
    if (std::is_neq(order)) return order;
  }
  return std::strong_ordering::equal;
}

Trigger TriggerAt(Trigger::Moment moment, int64_t step) {
  Trigger trigger;
  trigger.set_moment(moment);
  trigger.set_step(static_cast<int32_t>(step));
  return trigger;
}

Trigger TriggerAt(Trigger::Moment moment, const WriteTarget& write) {
  Trigger trigger;
  trigger.set_moment(moment);
  *trigger.mutable_write() = write;
  return trigger;
}

}  // namespace

std::strong_ordering protocol::operator<=>(const Fault& a, const Fault& b) {
  return CompareMessages(a, b);
}

std::strong_ordering protocol::operator<=>(const WriteTarget& a, const WriteTarget& b) {
  return CompareMessages(a, b);
}

Trigger AtStart() { return TriggerAt(Trigger::START, 0); }
Trigger AtRestart(int64_t step) { return TriggerAt(Trigger::AT_RESTART, step); }
Trigger WhileHeldUp(int64_t step) { return TriggerAt(Trigger::WHILE_HELD_UP, step); }
Trigger BeforeWrite(const WriteTarget& write) { return TriggerAt(Trigger::BEFORE_WRITE, write); }
Trigger AfterWrite(const WriteTarget& write) { return TriggerAt(Trigger::AFTER_WRITE, write); }
Trigger WhileIdle(int64_t step) { return TriggerAt(Trigger::WHILE_IDLE, step); }
Trigger BeforeStep(int64_t step) { return TriggerAt(Trigger::BEFORE_STEP, step); }
Trigger AfterConvergence(int64_t step) { return TriggerAt(Trigger::AFTER_CONVERGENCE, step); }

bool IsDependent(const Fault& fault) {
  const Trigger::Moment moment = fault.trigger().moment();
  return moment == Trigger::AT_RESTART || moment == Trigger::WHILE_HELD_UP;
}

int32_t StepOf(const Fault& fault) {
  const Trigger& trigger = fault.trigger();
  return trigger.has_write() ? trigger.write().step() : trigger.step();
}

std::string TargetKindOf(const Fault& fault) {
  return fault.group_kind().substr(fault.group_kind().find('/') + 1);
}

}  // namespace try_
