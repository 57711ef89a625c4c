# The commands with which `stopgap replay --debug` starts gdb; see debug.h. They also apply to a
# later `run`.
set confirm off
set pagination off
set print pretty on
set print static-members off

define message
  printf "%s", ($arg0).DebugString()._M_dataplus._M_p
end
document message
Prints the fields of an API object, as in `message pass.status()`.
end

break lifecycle::schema::SchemaReconciler::Reconcile
break lifecycle::migration::MigrationReconciler::Reconcile
disable 1 2
commands 1 2
  disable 1 2
end

break gate::BeforeTheChosenPass
commands
  silent
  enable 1 2
  continue
end

run
# The replay has rejected its input.
if !$_isvoid($_exitcode)
  quit $_exitcode
end
