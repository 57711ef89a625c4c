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

break gate::BeforeTheChosenPass
commands
  silent
  tbreak *(*(void **) &stopgap_chosen_entry)
  # At that address, the function has not stored its arguments yet.
  commands
    next
  end
  continue
end

run
# The replay has rejected its input.
if !$_isvoid($_exitcode)
  quit $_exitcode
end
