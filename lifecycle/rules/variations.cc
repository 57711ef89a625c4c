#include "lifecycle/rules/variations.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <functional>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/fields.h"

namespace lifecycle::rules {
namespace {

using api::Field;
using api::Shape;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

using Visit = absl::FunctionRef<void(const std::string& path, const Message& variation)>;

class Varier {
 public:
  Varier(const Message& root, Visit visit) : changed_(root.New()), visit_(visit) {
    changed_->CopyFrom(root);
  }

  // Varies each field of `message`. `at` locates the same submessage in the working copy.
  void Walk(const Message& message, const std::string& path,
            const std::function<Message*(Message*)>& at) {
    for (const Field& field : api::FieldsOf(message.GetDescriptor())) {
      const std::string name = absl::StrCat(path, field.descriptor->name());
      switch (field.shape) {
        case Shape::kScalar:
          Scalar(message, field, name, at);
          break;
        case Shape::kMessage:
          Submessage(message, field, name, at);
          break;
        case Shape::kRepeated:
          List(message, field, name, at);
          break;
        case Shape::kMap:
          Map(message, field, name, at);
          break;
      }
    }
  }

 private:
  using At = std::function<Message*(Message*)>;

  // Applies `change` to the working copy, calls the visitor, then restores `original`.
  void Show(const std::string& path, const Message& original, const At& at,
            const std::function<void(Message*)>& change) {
    change(at(changed_.get()));
    visit_(path, *changed_);
    at(changed_.get())->CopyFrom(original);
  }

  void Scalar(const Message& message, const Field& field, const std::string& name, const At& at) {
    const FieldDescriptor* descriptor = field.descriptor;
    Show(absl::StrCat(name, " set"), message, at,
         [descriptor](Message* m) { SetOther(m, descriptor); });
    if (!api::IsPresent(message, field)) return;
    Show(absl::StrCat(name, " cleared"), message, at,
         [descriptor](Message* m) { m->GetReflection()->ClearField(m, descriptor); });
  }

  static void SetOther(Message* message, const FieldDescriptor* field) {
    const Reflection* reflection = message->GetReflection();
    switch (field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_STRING:
        return reflection->SetString(message, field, reflection->GetString(*message, field) + "x");
      case FieldDescriptor::CPPTYPE_BOOL:
        // An optional false becomes true; one that is absent becomes present.
        return reflection->SetBool(message, field, !reflection->GetBool(*message, field));
      case FieldDescriptor::CPPTYPE_INT32:
        return reflection->SetInt32(message, field, reflection->GetInt32(*message, field) + 1);
      case FieldDescriptor::CPPTYPE_INT64:
        return reflection->SetInt64(message, field, reflection->GetInt64(*message, field) + 1);
      default:
        return;
    }
  }

  void Submessage(const Message& message, const Field& field, const std::string& name,
                  const At& at) {
    const FieldDescriptor* descriptor = field.descriptor;
    if (!api::IsPresent(message, field)) {
      Show(absl::StrCat(name, " appears"), message, at,
           [descriptor](Message* m) { m->GetReflection()->MutableMessage(m, descriptor); });
      return;
    }
    Show(absl::StrCat(name, " disappears"), message, at,
         [descriptor](Message* m) { m->GetReflection()->ClearField(m, descriptor); });
    Walk(message.GetReflection()->GetMessage(message, descriptor), name + ".",
         [at, descriptor](Message* root) {
           Message* m = at(root);
           return m->GetReflection()->MutableMessage(m, descriptor);
         });
  }

  void List(const Message& message, const Field& field, const std::string& name, const At& at) {
    const FieldDescriptor* descriptor = field.descriptor;
    const bool messages = descriptor->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    const bool texts = descriptor->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    if (messages || texts) {
      Show(absl::StrCat(name, " grows"), message, at, [descriptor, messages](Message* m) {
        if (messages) {
          m->GetReflection()->AddMessage(m, descriptor);
        } else {
          m->GetReflection()->AddString(m, descriptor, "added");
        }
      });
    }
    const int size = message.GetReflection()->FieldSize(message, descriptor);
    if (size > 0) {
      Show(absl::StrCat(name, " shrinks"), message, at,
           [descriptor](Message* m) { m->GetReflection()->RemoveLast(m, descriptor); });
    }
    if (size > 1) {
      Show(absl::StrCat(name, " is swapped"), message, at,
           [descriptor](Message* m) { m->GetReflection()->SwapElements(m, descriptor, 0, 1); });
    }
    for (int i = 0; i < size; ++i) Element(message, field, absl::StrCat(name, "[", i, "]"), i, at);
  }

  void Element(const Message& message, const Field& field, const std::string& name, int i,
               const At& at) {
    const FieldDescriptor* descriptor = field.descriptor;
    if (descriptor->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      Walk(message.GetReflection()->GetRepeatedMessage(message, descriptor, i), name + ".",
           [at, descriptor, i](Message* root) {
             Message* m = at(root);
             return m->GetReflection()->MutableRepeatedMessage(m, descriptor, i);
           });
    } else if (descriptor->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      Show(absl::StrCat(name, " set"), message, at, [descriptor, i](Message* m) {
        m->GetReflection()->SetRepeatedString(m, descriptor, i, "changed");
      });
    }
  }

  void Map(const Message& message, const Field& field, const std::string& name, const At& at) {
    Show(absl::StrCat(name, " grows"), message, at, [field](Message* m) {
      const std::string added = "added";
      api::SetEntry(m, field, "added", &added);
    });
    for (const api::MapEntry& entry : api::SortedEntries(message, field)) {
      const std::string key = *entry.key;
      Show(absl::StrCat(name, "[", key, "] set"), message, at, [field, key](Message* m) {
        const std::string other = *api::FindEntry(*m, field, key) + "x";
        api::SetEntry(m, field, key, &other);
      });
      Show(absl::StrCat(name, "[", key, "] removed"), message, at,
           [field, key](Message* m) { api::SetEntry(m, field, key, nullptr); });
    }
  }

  const std::unique_ptr<Message> changed_;  // The working copy of the root message.
  const Visit visit_;
};

}  // namespace

void ForEachVariation(const Message& message, Visit visit) {
  Varier(message, visit).Walk(message, "", [](Message* root) { return root; });
}

std::vector<Variation> VariationsOf(const Message& message) {
  std::vector<Variation> variations;
  ForEachVariation(message, [&](const std::string& path, const Message& variation) {
    std::unique_ptr<Message> copy(variation.New());
    copy->CopyFrom(variation);
    variations.push_back({path, std::move(copy)});
  });
  return variations;
}

}  // namespace lifecycle::rules
