/** What a real Redis may have and this one lacks. A service may catch the error and skip its work, so the run gets a caveat. */
import type { RunningProcess } from '../../core/environment.js';
import { ReplyError } from './reply.js';

/** Clients send these when they connect, and expect that an older server rejects them. */
const PROBES = /^CLIENT (?:SETINFO|MAINT_NOTIFICATIONS|CAPA)$/;
const NAME_LENGTH_MAX = 60;
const IN_SCRIPTS = /^#!lua|\bredis\.(?:setresp\(3\)|set_repl|acl_check_cmd)|\bcjson\.(?:en|de)code_\w+/;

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

export function notingGaps<T>(process: RunningProcess, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof GapError) noteGap(process, error.feature);
    throw error;
  }
}
