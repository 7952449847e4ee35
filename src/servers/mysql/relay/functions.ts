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

export const CREATE_FUNCTIONS = `create database ${OWN_DATABASE};
create function ${OWN_DATABASE}.sleep(seconds double) returns bigint no sql
begin
  declare gate varchar(64);
  if seconds > 0 then
    set @${SECONDS_VARIABLE} = seconds, @kelpie_dst_turn = 1 - coalesce(@kelpie_dst_turn, 0);
    set gate = concat('${GATE_PREFIX}', connection_id(), ' ', @kelpie_dst_turn);
    do get_lock(gate, -1), release_lock(gate);
  end if;
  return 0;
end;
create function ${OWN_DATABASE}.get_lock(name text, seconds double) returns bigint no sql
begin
  set @${SECONDS_VARIABLE} = round(seconds);
  return get_lock(name, if(coalesce(@${SECONDS_VARIABLE}, 0) = 0 or ${EXPIRED_VARIABLE}, 0, -1));
end`;

/** The statement with which a procedure pauses. */
export const PAUSE = `if ${OVERLAP_VARIABLE} then do ${OWN_DATABASE}.sleep(${OVERLAP_MS / 1_000}); end if; `;
