/**
 * What a real Redis may have and this one lacks. A service may catch the error and skip its work, so the run gets a caveat. A program that dies of
 * it shows no bug, so the error is also a refusal.
 */
import type { RunningProcess } from '../../core/environment.js';
import type { Peer } from './connection.js';
import { ReplyError } from './reply.js';

/** Clients send these when they connect, and expect that an older server rejects them. */
const PROBES = /^CLIENT (?:SETINFO|MAINT_NOTIFICATIONS|CAPA)$/;
const NAME_LENGTH_MAX = 60;
const IN_SCRIPTS = /^#!lua|\bredis\.(?:setresp\(3\)|set_repl|acl_check_cmd)|\bcjson\.(?:en|de)code_\w+/;

const REMEDY = "replace the module that needs it with the option 'modules' of sim.host";

/** The commands of Redis 7.0, and then of later releases, that this server lacks. Any other unknown command is a mistake of the program. */
const MISSING: ReadonlySet<string> = new Set(
  `acl asking bgrewriteaof bgsave bitcount bitfield bitfield_ro bitop bitpos blmpop bzmpop cluster debug dump eval_ro evalsha_ro failover fcall fcall_ro
  function geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch geosearchstore getbit lastsave latency
  lcs lmpop lolwut memory migrate module monitor move object pfadd pfcount pfdebug pfmerge pfselftest psync readonly readwrite replconf replicaof restore
  restore-asking role save sentinel setbit shutdown slaveof slowlog sort sort_ro spublish ssubscribe sunsubscribe swapdb sync xsetid zdiff zdiffstore zinter
  zintercard zmpop zrandmember zrangestore zunion
  waitaof hexpire hexpireat hexpiretime hpersist hpexpire hpexpireat hpexpiretime hpttl httl hgetdel hgetex hsetex xackdel xdelex delex digest msetex
  vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrem vsetattr vsim`.split(/\s+/),
);

/** Commands of modules have a dot, and subcommands and settings a space. */
const isOfRealServer = (feature: string): boolean => MISSING.has(feature.toLowerCase()) || /[. ]/.test(feature);

/** The error for a command or a setting that is not simulated. */
export class GapError extends ReplyError {
  readonly feature: string;

  constructor(message: string, feature: string) {
    super(message);
    this.feature = feature;
  }
}

export const gapInScript = (source: string): string | undefined => IN_SCRIPTS.exec(source)?.[0];

export function noteGap(process: RunningProcess, feature: string | undefined): void {
  if (feature === undefined || PROBES.test(feature)) return;
  const name = feature.slice(0, NAME_LENGTH_MAX);
  process.caveat({
    id: `redis/unsupported/${name}`,
    text: `A client used ${name}, which redis() does not simulate and rejects. The code that depends on it is not tested; replace it with the option 'modules'.`,
  });
}

interface Client {
  readonly state: { readonly process: RunningProcess };
  readonly peer: Pick<Peer, 'address'>;
}

/** What follows the reply of Redis, so that the program's own error message has it. Empty if a real server would reply the same. */
function refusalFor({ state, peer }: Client, feature: string): string {
  if (PROBES.test(feature) || !isOfRealServer(feature)) return '';
  const { names, platform } = state.process;
  const host = names.find(peer.address.replace(/:\d+$/, '')) ?? platform.node;
  return ` - ${state.process.refusal(host, `the Redis command ${feature.slice(0, NAME_LENGTH_MAX)}`, REMEDY)}`;
}

export class RefusedCommand extends ReplyError {
  /** The end of the message; see `refusalFor`. */
  readonly refusal: string;

  constructor(reply: string, refusal: string) {
    super(reply + refusal);
    this.refusal = refusal;
  }
}

export function notingGaps<T>(client: Client, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof GapError)) throw error;
    noteGap(client.state.process, error.feature);
    throw new RefusedCommand(error.message, refusalFor(client, error.feature));
  }
}
