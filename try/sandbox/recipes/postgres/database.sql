-- A psql script that adds the contents of the current database to the variable `state`; see server.sql.
-- Objects with an OID below 16384 are PostgreSQL's own.

SELECT set_config('stopgap.previous', coalesce(:'previous'::jsonb -> 'databases' ->> current_database()::text, '{}'), false),
       set_config('lock_timeout', '1ms', false)
\gset

DO $$
DECLARE
  previous jsonb := current_setting('stopgap.previous');
  -- The user's objects, apart from the members of extensions, and their catalogs. Planning a query
  -- takes most of the time, so a catalog without such objects is not read.
  objects oid[];
  catalogs oid[];
  contents jsonb;
  tables jsonb := '{}';
  relation record;
  entry jsonb;
  numbered jsonb;  -- By the OID of a table: the columns whose values come from a sequence.
  -- By the OID of such a table: an expression for a row without these numbers.
  expressions jsonb := '{}';
  depth_max CONSTANT integer := 4;  -- Of a chain of foreign keys, which may have a cycle.
  other record;
  others jsonb := '{}';
  lines text[];
BEGIN
  SELECT array_agg(objid), array_agg(classid) INTO objects, catalogs
  FROM (SELECT objid, classid FROM pg_depend WHERE objid >= 16384
        GROUP BY 1, 2 HAVING NOT bool_or(deptype = 'e')) AS own;

  contents := jsonb_build_object(
    'schemas', (
      SELECT jsonb_object_agg(nspname, jsonb_build_object(
        'owner', pg_get_userbyid(nspowner),
        'grants', jsonb_build_object('$set', ARRAY(
          SELECT replace(unnest(coalesce(nspacl, acldefault('n', nspowner)))::text, '"', '') ORDER BY 1))))
      FROM pg_namespace WHERE NOT starts_with(nspname, 'pg_') AND nspname <> 'information_schema'),
    'extensions', (SELECT jsonb_object_agg(extname, extversion) FROM pg_extension),
    'default-grants', jsonb_build_object('$set', ARRAY(
      SELECT replace(format('%s on %s in %s', unnest(defaclacl), defaclobjtype, defaclnamespace::regnamespace), '"', '')
      FROM pg_default_acl ORDER BY 1)),
    'publications', (SELECT jsonb_object_agg(pubname, to_jsonb(p) - 'oid' - 'pubowner') FROM pg_publication p),
    'large-objects', (SELECT count(*) FROM pg_largeobject_metadata),
    'comments', (
      SELECT jsonb_object_agg(pg_describe_object(classoid, objoid, objsubid), description)
      FROM pg_description WHERE objoid >= 16384));

  -- The kinds without a query below, and the objects of PostgreSQL or an extension on which a role has a grant.
  FOR other IN
    SELECT catalog, object FROM unnest(catalogs, objects) AS own (catalog, object)
    WHERE catalog <> ALL ('{pg_class, pg_type, pg_proc, pg_attrdef, pg_constraint, pg_trigger, pg_rewrite,
                            pg_policy, pg_default_acl, pg_extension}'::regclass[])
    UNION
    SELECT classid, objid FROM pg_shdepend
    WHERE deptype = 'a' AND objid <> ALL (coalesce(objects, '{}'))
      AND classid <> ALL ('{pg_database, pg_namespace, pg_default_acl, pg_largeobject}'::regclass[])
      AND dbid IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
    UNION
    SELECT tableoid, oid FROM pg_subscription
  LOOP
    -- Columns of other types hold OIDs and statistics, which differ between runs.
    EXECUTE format('SELECT to_jsonb(own) FROM %s own WHERE oid = %s', other.catalog::regclass, other.object) INTO entry;
    SELECT jsonb_object_agg(key, CASE jsonb_typeof(value) WHEN 'array' THEN jsonb_build_object('$set', value) ELSE value END)
    INTO entry
    FROM jsonb_each(entry) JOIN pg_attribute ON attrelid = other.catalog AND attname = key
    WHERE atttypid = ANY (ARRAY['boolean', '"char"', 'text', 'text[]', 'aclitem[]']::regtype[]);
    others := others || jsonb_build_object(
      pg_describe_object(other.catalog, other.object, 0),
      coalesce(entry, '{}') || jsonb_build_object('catalog', other.catalog::regclass));
  END LOOP;
  contents := contents || jsonb_build_object('other-objects', others);

  IF 'pg_proc'::regclass = ANY (catalogs) THEN
    BEGIN
      SELECT jsonb_object_agg(oid::regprocedure, jsonb_build_object(
        'owner', pg_get_userbyid(proowner),
        'definition', CASE WHEN prokind <> 'a' THEN pg_get_functiondef(oid) END,
        'grants', jsonb_build_object('$set', ARRAY(
          SELECT replace(unnest(coalesce(proacl, acldefault('f', proowner)))::text, '"', '') ORDER BY 1))))
      INTO entry
      FROM pg_proc WHERE oid = ANY (objects) AND NOT pg_is_other_temp_schema(pronamespace);
    EXCEPTION WHEN lock_not_available THEN  -- A body names a locked table; see below.
      entry := previous -> 'functions';
    END;
    contents := contents || jsonb_build_object('functions', entry);
  END IF;

  IF 'pg_type'::regclass = ANY (catalogs) THEN
    contents := contents || jsonb_build_object('types', (
      SELECT jsonb_object_agg(oid::regtype, jsonb_build_object(
        'owner', pg_get_userbyid(typowner), 'base', nullif(typbasetype, 0)::regtype,
        'grants', jsonb_build_object('$set', ARRAY(
          SELECT replace(unnest(coalesce(typacl, acldefault('T', typowner)))::text, '"', '') ORDER BY 1)),
        'constraints', ARRAY(SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = t.oid ORDER BY 1),
        'labels', ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid = t.oid ORDER BY enumsortorder)))
      FROM pg_type t WHERE oid = ANY (objects) AND typtype IN ('d', 'e', 'r')));
  END IF;

  IF 'pg_class'::regclass = ANY (catalogs) THEN
    -- A transaction that is rolled back leaves a gap in a sequence, so such numbers are not compared.
    WITH RECURSIVE columns (table_oid, number) AS (
      SELECT attrelid, attnum FROM pg_attribute WHERE attrelid >= 16384 AND attidentity <> ''
      UNION
      SELECT adrelid, adnum FROM pg_attrdef a JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = a.oid
      WHERE refobjid IN (SELECT seqrelid FROM pg_sequence)
      UNION
      SELECT refobjid, refobjsubid::smallint FROM pg_depend  -- OWNED BY, for statements that call nextval.
      WHERE classid = 'pg_class'::regclass AND deptype = 'a' AND objid IN (SELECT seqrelid FROM pg_sequence)
      UNION
      SELECT conrelid, conkey[array_position(confkey, number)]
      FROM columns JOIN pg_constraint ON confrelid = table_oid AND number = ANY (confkey))
    SELECT jsonb_object_agg(attrelid, names::text) INTO numbered
    FROM (SELECT attrelid, array_agg(attname) AS names
          FROM columns JOIN pg_attribute ON attrelid = table_oid AND attnum = number GROUP BY 1) AS by_table;

    -- A foreign key to such a number is shown as the row to which it refers. Each round wraps the
    -- expressions of the last one, and calls its own row rowDEPTH.
    FOR depth IN REVERSE depth_max..0 LOOP
      EXIT WHEN numbered IS NULL;
      SELECT jsonb_object_agg(key, concat(format('(to_jsonb(row%s.*) - %L::text[])', depth, value), (
        SELECT string_agg(format(
          ' || jsonb_build_object(%1$L, (SELECT min((%2$s)::text)::jsonb FROM %3$s row%4$s WHERE row%4$s.%5$I = row%6$s.%1$I))',
          source.attname, expressions ->> confrelid::text, confrelid::regclass, depth + 1, target.attname, depth),
          '' ORDER BY c.oid DESC)  -- The key to a partitioned table overrides those to its partitions.
        FROM pg_constraint c, unnest(conkey, confkey) AS pair (source_number, target_number), pg_attribute source, pg_attribute target
        WHERE depth < depth_max AND conrelid = key::oid AND source.attrelid = conrelid AND source.attnum = source_number
          AND target.attrelid = confrelid AND target.attnum = target_number
          AND target.attname = ANY ((numbered ->> confrelid::text)::name[]))))
      INTO expressions FROM jsonb_each_text(numbered);
    END LOOP;

    FOR relation IN
      SELECT *, replace(oid::regclass::text, '"', '') AS name FROM pg_class
      WHERE oid = ANY (objects) AND relkind NOT IN ('i', 'I', 't') AND relpersistence <> 't'
    LOOP
      BEGIN
        entry := jsonb_build_object(
          'owner', pg_get_userbyid(relation.relowner),
          'row-security', relation.relrowsecurity,
          'forces-row-security', relation.relforcerowsecurity,
          'replica-identity', relation.relreplident,
          'persistence', relation.relpersistence,
          'options', jsonb_build_object('$set', coalesce(relation.reloptions, '{}')),
          'parents', ARRAY(SELECT inhparent::regclass FROM pg_inherits WHERE inhrelid = relation.oid ORDER BY inhseqno),
          'partition', pg_get_expr(relation.relpartbound, relation.oid),
          'sequence', (SELECT to_jsonb(s) - 'seqrelid' FROM pg_sequence s WHERE seqrelid = relation.oid),
          'query', CASE WHEN relation.relkind IN ('v', 'm') THEN pg_get_viewdef(relation.oid) END,
          'grants', jsonb_build_object('$set', ARRAY(
            SELECT replace(unnest(coalesce(relation.relacl, acldefault(
              CASE relation.relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relation.relowner)))::text, '"', '')
            UNION ALL
            SELECT replace(unnest(attacl)::text, '"', '') || ' on ' || attname
            FROM pg_attribute WHERE attrelid = relation.oid AND NOT attisdropped
            ORDER BY 1)),
          'columns', (
            SELECT jsonb_object_agg(attname, concat_ws(' ',
              format_type(atttypid, atttypmod), CASE WHEN attnotnull THEN 'NOT NULL' END,
              (SELECT 'DEFAULT ' || pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = attrelid AND adnum = attnum)))
            FROM pg_attribute WHERE attrelid = relation.oid AND attnum > 0 AND NOT attisdropped),
          'definitions', jsonb_build_object('$set', ARRAY(
            SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = relation.oid
            UNION ALL
            SELECT concat(pg_get_indexdef(indexrelid), CASE WHEN NOT indisvalid THEN ' INVALID' END)
            FROM pg_index WHERE indrelid = relation.oid
            UNION ALL
            SELECT concat(pg_get_triggerdef(oid), CASE tgenabled WHEN 'D' THEN ' DISABLED' END)
            FROM pg_trigger WHERE tgrelid = relation.oid AND NOT tgisinternal
            UNION ALL
            SELECT concat_ws(' ', 'POLICY', polname, polcmd, polroles::regrole[],
                             pg_get_expr(polqual, polrelid), pg_get_expr(polwithcheck, polrelid))
            FROM pg_policy WHERE polrelid = relation.oid
            ORDER BY 1)));

        IF relation.relkind IN ('r', 'm') AND relation.relispopulated THEN
          -- A partition has the identity columns of its root.
          EXECUTE format('SELECT ARRAY(SELECT (%s)::text FROM ONLY %s row0 ORDER BY 1)',
                         coalesce(expressions ->> pg_partition_root(relation.oid)::oid::text,
                                  expressions ->> relation.oid::text, 'to_jsonb(row0.*)'),
                         relation.oid::regclass)
          INTO lines;
          entry := entry || jsonb_build_object('rows', jsonb_build_object('$set', lines));
        END IF;
      EXCEPTION WHEN lock_not_available THEN
        -- An open transaction has locked it, as ALTER TABLE does. The next dump follows its end.
        entry := previous -> 'tables' -> relation.name;
      END;
      tables := tables || jsonb_build_object(relation.name, entry);
    END LOOP;
  END IF;

  PERFORM set_config('stopgap.contents', (contents || jsonb_build_object('tables', tables))::text, false);
END $$;

SELECT jsonb_strip_nulls(jsonb_set(state, path, state #> path || current_setting('stopgap.contents')::jsonb)) AS state
FROM (SELECT :'state'::jsonb AS state, ARRAY['databases', current_database()::text] AS path) AS arguments
\gset
