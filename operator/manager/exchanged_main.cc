// A deliberately wrong manager, which creates a Job before it stores the dispatch mark. It shows
// that a crash test can fail. Never deploy it.
#include "operator/manager/manager.h"

int main(int argc, char** argv) {
  namespace dispatch = lifecycle::dispatch;
  return ptah::manager::Main(argc, argv,
                             dispatch::Exchanged(dispatch::CurrentDesign(), "mark,create").value());
}
