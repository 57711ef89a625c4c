#!/bin/sh
# Prints the state of the server of serve.sh as JSON. It fails until that server is ready.
set -eu

recipe=$(cd "${0%/*}" && pwd)
cd "$STUB_DIR"
read -r port <"$STUB_DIR/port"
umask 022  # The server reads the last dump.
# These override the settings that the controller may give to a role or a database.
options='-c search_path=pg_catalog -c role=none -c timezone=UTC -c statement_timeout=0'
exec env -i LD_LIBRARY_PATH="${LD_LIBRARY_PATH:-}" PGOPTIONS="$options" PGCLIENTENCODING=UTF8 \
  "$CACHE_DIR/bin/psql" -XqAt -h "$STUB_DIR" -p "$port" -U postgres \
  -v ON_ERROR_STOP=1 -v VERBOSITY=terse -v directory="$STUB_DIR" \
  -v database_script="$recipe/database.sql" -f "$recipe/server.sql"
