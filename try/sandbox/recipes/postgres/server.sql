-- A psql script that prints the roles and databases as JSON. {"$set": LIST} is a list without an order.
-- It only reads, and leaves no connection that could keep the controller from dropping a database.

-- The last dump is valid until a transaction that has written ends.
SELECT version, version = pg_read_file(:'directory' || '/version', 0, 100000000, true) IS TRUE AS is_current,
       coalesce(rtrim(pg_read_file(:'directory' || '/dump', 0, 100000000, true), E'\n'), '{}') AS last,
       -- Stopgap writes this file if it has skipped dumps since.
       coalesce(pg_read_file(:'directory' || '/predicted', 0, 100000000, true),
                pg_read_file(:'directory' || '/dump', 0, 100000000, true), '{}') AS previous
FROM concat(txid_current_snapshot(), ARRAY(SELECT slot_name FROM pg_get_replication_slots()),
            md5(pg_read_file('postgresql.auto.conf')), E'\n') AS version
\gset
\if :is_current
  \echo :last
  \quit
\endif

SELECT jsonb_build_object(
  'roles', (
    SELECT jsonb_object_agg(rolname, jsonb_build_object(
      'login', rolcanlogin, 'superuser', rolsuper, 'inherit', rolinherit, 'createrole', rolcreaterole,
      'createdb', rolcreatedb, 'replication', rolreplication, 'bypassrls', rolbypassrls,
      'connection-limit', rolconnlimit, 'valid-until', nullif(rolvaliduntil, 'infinity'),
      -- The salt of an MD5 hash is the role's name.
      'password', regexp_replace(rolpassword, '^md5', 'MD5$' || encode(convert_to(rolname, 'UTF8'), 'hex') || '$'),
      'comment', (SELECT description FROM pg_shdescription WHERE objoid = r.oid),
      'member-of', jsonb_build_object('$set', ARRAY(
        SELECT DISTINCT pg_get_userbyid(roleid) || CASE WHEN admin_option THEN ' with admin option' ELSE '' END
        FROM pg_auth_members WHERE member = r.oid ORDER BY 1)),
      'settings', jsonb_build_object('$set', ARRAY(
        SELECT concat(unnest(setconfig), (SELECT ' in ' || datname FROM pg_database WHERE oid = setdatabase))
        FROM pg_db_role_setting WHERE setrole = r.oid ORDER BY 1))))
    FROM pg_authid r WHERE NOT starts_with(rolname, 'pg_')),
  'databases', (
    -- A database that allows no connections keeps its last contents.
    SELECT jsonb_object_agg(datname,
      coalesce(CASE WHEN NOT datallowconn THEN :'previous'::jsonb -> 'databases' -> datname::text END, '{}') ||
      jsonb_build_object(
        'owner', pg_get_userbyid(datdba), 'encoding', pg_encoding_to_char(encoding), 'collation', datcollate,
        'template', datistemplate, 'allows-connections', datallowconn, 'connection-limit', datconnlimit,
        'comment', (SELECT description FROM pg_shdescription WHERE objoid = d.oid),
        'grants', jsonb_build_object('$set', ARRAY(
          SELECT replace(unnest(coalesce(datacl, acldefault('d', datdba)))::text, '"', '') ORDER BY 1)),
        'settings', jsonb_build_object('$set', ARRAY(
          SELECT unnest(setconfig) FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = d.oid ORDER BY 1))))
    FROM pg_database d WHERE datname <> 'template0'),
  'tablespaces', (SELECT jsonb_object_agg(spcname, pg_get_userbyid(spcowner)) FROM pg_tablespace),
  'replication-slots', (SELECT jsonb_object_agg(slot_name, slot_type) FROM pg_get_replication_slots()),
  'settings', jsonb_build_object('$set', ARRAY(
    SELECT line FROM unnest(string_to_array(pg_read_file('postgresql.auto.conf'), E'\n')) AS line
    WHERE line <> '' AND NOT starts_with(line, '#') ORDER BY 1))
) AS state
\gset

\include :database_script
-- Each database takes a new connection, so template1 is read only once a client has used it.
SELECT format(E'\\connect -reuse-previous=on "dbname=''%s''"\n\\include :database_script',
              replace(replace(replace(datname, E'\\', E'\\\\'), chr(39), E'\\' || chr(39)), '"', '""'))
FROM pg_database
WHERE datallowconn AND datconnlimit <> -2 AND datname <> current_database()
  AND (datname <> 'template1' OR pg_stat_get_db_numbackends(oid) > 0
       OR :'previous'::jsonb #> '{databases,template1}' ? 'schemas')
ORDER BY datname
\g databases.sql
\include databases.sql

\echo :state
\out dump
\qecho :state
\out version
\qecho -n :version
