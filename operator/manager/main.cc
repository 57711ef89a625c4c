#include "operator/manager/manager.h"

int main(int argc, char** argv) {
  return ptah::manager::Main(argc, argv, lifecycle::dispatch::CurrentDesign());
}
