// The main() of stopgap-gate, the model checker's program.

#include "cli/commands.h"
#include "gate/cli/commands.h"

int main(int argc, char** argv) { return cli::Main(argc, argv, cli::gate_program::RunCommand); }
