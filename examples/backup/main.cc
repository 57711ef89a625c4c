// Checks a scenario file: `main examples/backup/exactly_once.textproto`.

#include <google/protobuf/text_format.h>

#include <cstdio>
#include <fstream>
#include <sstream>

#include "examples/backup/explore.h"
#include "examples/backup/kind.h"

int main(int count, char** arguments) {
  std::ifstream file(count == 2 ? arguments[1] : "");
  std::stringstream text;
  text << file.rdbuf();
  backup::Scenario scenario;
  if (!file.is_open() || !google::protobuf::TextFormat::ParseFromString(text.str(), &scenario)) {
    std::fputs("expected a scenario file, such as exactly_once.textproto\n", stderr);
    return 2;
  }
  backup::AddBackupKind();
  const backup::Found found = backup::Explore(scenario);
  std::fputs(found.text.c_str(), stdout);
  return found.holds ? 0 : 1;
}
