// The main() of stopgap-try, the crash tester's program.

#include "cli/commands.h"
#include "try/cli/commands.h"

int main(int argc, char** argv) { return cli::Main(argc, argv, cli::try_program::RunCommand); }
