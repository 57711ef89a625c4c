// Prints the long catalogues of the documentation's site as one JSON object, which has the Markdown
// of each page under its path in docs/. tools/docs/build_site.py reads it.

#include <google/protobuf/struct.pb.h>

#include <cstdio>

#include "reports/render/json.h"
#include "reports/tables/definitions.h"

int main() {
  google::protobuf::Struct pages;
  for (const auto& [path, text] : reports::Catalogues())
    (*pages.mutable_fields())[path].set_string_value(text);
  return std::fputs(reports::ToJson(pages).c_str(), stdout) < 0 ? 1 : 0;
}
