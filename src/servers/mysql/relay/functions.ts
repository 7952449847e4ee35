/**
 * The stored functions that replace SLEEP and GET_LOCK. Neither waits in real time: each leaves its time in a variable and waits without end,
 * until a simulated timer makes the relay wake it.
 */

export const OWN_DATABASE = 'kelpie_dst';
export const SECONDS_VARIABLE = 'kelpie_dst_seconds';
/** Set while a GET_LOCK is repeated whose time is over. */
export const EXPIRED_VARIABLE = '@kelpie_dst_expired';
/** Set while a statement is to pause before each write of a procedure. */
export const OVERLAP_VARIABLE = '@kelpie_dst_overlaps';
export const OVERLAP_MS = 16;

const GATE_PREFIX = 'kelpie-dst gate ';

/** The locks at which a session sleeps. It uses them in turn, so the relay can hold one while it opens the other. */
export const gatesOf = (session: number): readonly string[] => [0, 1].map((turn) => `${GATE_PREFIX}${session} ${turn}`);

export const isGate = (lock: string): boolean => lock.startsWith(GATE_PREFIX);

/** Comes before the name of the function that is replaced. With the same name, each call would give a warning. */
export const OWN_PREFIX = `${OWN_DATABASE}.simulated_`;

const functionsNamed = (prefix: string): string => `
create function ${prefix}sleep(seconds double) returns bigint no sql
begin
  declare gate varchar(64);
  if seconds is null or seconds < 0 then
    signal sqlstate 'HY000' set mysql_errno = 1210, message_text = 'Incorrect arguments to sleep.';
  elseif seconds > 0 then
    set @${SECONDS_VARIABLE} = seconds, @kelpie_dst_turn = 1 - coalesce(@kelpie_dst_turn, 0);
    set gate = concat('${GATE_PREFIX}', connection_id(), ' ', @kelpie_dst_turn);
    do get_lock(gate, -1), release_lock(gate);
  end if;
  return 0;
end;
create function ${prefix}get_lock(name text, seconds double) returns bigint no sql
begin
  set @${SECONDS_VARIABLE} = round(seconds);
  return get_lock(name, if(coalesce(@${SECONDS_VARIABLE}, 0) = 0 or ${EXPIRED_VARIABLE}, 0, -1));
end`;

/** The routines in saved data may call them by their plain names. */
export const CREATE_FUNCTIONS = `create database ${OWN_DATABASE}; ${functionsNamed(OWN_PREFIX)}; ${functionsNamed(`${OWN_DATABASE}.`)}`;

/** The statement with which a procedure pauses. */
export const PAUSE = `if ${OVERLAP_VARIABLE} then do ${OWN_PREFIX}sleep(${OVERLAP_MS / 1_000}); end if; `;
