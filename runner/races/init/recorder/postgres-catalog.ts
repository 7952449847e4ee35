/** What a session of PostgreSQL has besides rows and tables: its roles, its settings, and what it may read. A dump has none of it. */
import type { Columns } from '../../../../src/races/stores/postgres/inserts.js';

/** Those that change what a statement does. The others tune or watch one machine. */
const SETTINGS = `array_nulls bytea_output DateStyle deadlock_timeout default_text_search_config default_transaction_deferrable
  default_transaction_isolation default_transaction_read_only extra_float_digits idle_in_transaction_session_timeout idle_session_timeout
  IntervalStyle lock_timeout row_security search_path statement_timeout TimeZone transaction_timeout transform_null_equals`.split(/\s+/);
const OWN_RELATION = `relnamespace::regnamespace::text !~ '^(pg_|information_schema$)'
  and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e')`;
const NAME = "format('%s.%I', relnamespace::regnamespace, relname)";
const MAY_READ = "has_schema_privilege(relnamespace, 'usage') and has_table_privilege(c.oid, 'select')";

/** The simulated server has the role `postgres`, and gives that name to its database until a client connects. */
const ROLES = `array(select concat_ws(' ', 'create role', quote_ident(rolname), 'login', case when rolsuper then 'superuser' end,
      case when not rolinherit then 'noinherit' end, case when rolbypassrls then 'bypassrls' end, case when rolcreatedb then 'createdb' end,
      case when rolcreaterole then 'createrole' end)
    from pg_roles where rolname !~ '^(pg_|postgres$)' and ((select applies from privileges) or rolname = session_user) order by rolname)
  || array(select format('grant %s to %s', roleid::regrole, member::regrole) from pg_auth_members, privileges
    where applies and member::regrole::text !~ '^pg_' order by 1)
  || array(select format('alter database postgres owner to %s', datdba::regrole) from pg_database, privileges
    where applies and datname = current_database())
  || array(select format('grant create on database postgres to %I', session_user) from privileges
    where applies and has_database_privilege(session_user, current_database(), 'create'))
  || array(select format('grant create on schema public to %I', session_user) from pg_namespace, privileges
    where applies and nspname = 'public' and has_schema_privilege(session_user, oid, 'create'))`;

/** With which the session began. A later SET comes from the app, which repeats it, or from a test. Only the catalog lists custom settings. */
const STARTING_VALUES = `array(select format('alter role %I set %I to %s', session_user, name,
      case when name = 'search_path' and reset_val !~ '^("")?$' then regexp_replace(reset_val, '(?<!")[$]user', '"$user"') else quote_literal(reset_val) end)
    from pg_settings where name = any ('{${SETTINGS.join()}}') and reset_val <> boot_val
      and (name, reset_val) <> ('default_text_search_config', 'pg_catalog.english')
      and (name <> 'TimeZone' or reset_val !~ '^((Etc/)?UTC|localtime)$') order by name)
  || array(select format('alter role %I set %I to %L', session_user, split_part(one, '=', 1), substr(one, strpos(one, '=') + 1))
    from pg_db_role_setting, unnest(setconfig) as one
    where one ~ '^(role=|[^=]*[.])' and setrole in (0, (select oid from pg_roles where rolname = session_user))
      and setdatabase in (0, (select oid from pg_database where datname = current_database())) order by setrole, setdatabase, one)`;

export interface SessionCatalog {
  /** Statements that give a new server the roles and settings. */
  readonly setup: readonly string[];
  /** Whether owners and grants can decide what the app may do. */
  readonly hasPrivileges: boolean;
  readonly hidesRows: boolean;
  /** Tables, as SQL names them. */
  readonly unreadable: readonly string[];
  /** The materialized ones that are populated. */
  readonly views: readonly Columns[];
}

/** Its one cell is a `SessionCatalog` in JSON. */
export const SESSION_QUERY = `with privileges as (select not (select rolsuper from pg_roles where rolname = session_user)
    or exists (select from pg_class c where (relacl is not null or relrowsecurity) and ${OWN_RELATION})
    or exists (select from pg_db_role_setting, unnest(setconfig) as one where one ~ '^role=') as applies)
  select json_build_object(
    'setup', ${ROLES} || ${STARTING_VALUES},
    'hasPrivileges', (select applies from privileges),
    'hidesRows', exists (select from pg_class where relrowsecurity and row_security_active(oid)),
    'unreadable', array(select ${NAME} from pg_class c where relkind in ('r', 'p') and ${OWN_RELATION} and not (${MAY_READ}) order by 1),
    'views', array(select json_build_object('table', ${NAME},
        'columns', array(select quote_ident(attname) from pg_attribute where attrelid = c.oid and attnum > 0 order by attnum))
      from pg_class c where relkind = 'm' and relispopulated and ${OWN_RELATION} and ${MAY_READ} order by ${NAME}))::text`;
