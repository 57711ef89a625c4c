-- Counts the committed executions of each DDL statement, independently of the runner. The example's
-- statements use IF NOT EXISTS, so a repeated one succeeds and is counted.
CREATE SCHEMA ledger;
CREATE TABLE ledger.changes (runs integer, statement text);
CREATE FUNCTION ledger.count_change() RETURNS event_trigger LANGUAGE plpgsql AS $$
DECLARE
  -- The runner appends its own statements to a file, on a line that starts with a semicolon.
  change text := btrim(split_part(current_query(), E'\n; ', 1), E';\n');
BEGIN
  UPDATE ledger.changes SET runs = runs + 1 WHERE statement = change;
  IF NOT FOUND THEN
    INSERT INTO ledger.changes VALUES (1, change);
  END IF;
END $$;
CREATE EVENT TRIGGER count_change ON ddl_command_start EXECUTE FUNCTION ledger.count_change();
