/**
 * The kind of a failure, which names its groups. That is its identity, which comes from fields. Only where a user's message is all that is known,
 * its form divides the check further.
 */
import { masked } from '../../../../reports/credentials.js';
import { FINDING_KINDS } from '../../../../src/checkers/weak/weak-checker.js';
import { shortDigest, withoutHosts } from '../../../../src/core/failure-identity.js';
import { ANY_SCRIPT, messageForm, type Spelling } from '../../../../src/core/message-form.js';
import type { Run } from '../../../../src/core/run.js';
import { hostsOf } from '../../../../src/core/scenario-mode.js';
import { THROWN_AT } from '../../../runs/signature.js';
import { userLine } from '../../../runs/source-lines.js';
import { slug } from '../slug.js';

/** Of the check, in the name of a kind. */
const WORDS_MAX = 5;

/** Checkers of histories name what is wrong, and then list operations. */
const HISTORY_FINDING = new RegExp(`^(?:${FINDING_KINDS.join('|')})(?=: )|is impossible(?= after | at the beginning)`);

/** The messages of this package may be reworded, so they name no group. A user's own invariant may have only its message to tell two bugs apart. */
export function isKnownByFields({ verdict, violations: [first] }: Pick<Run, 'verdict' | 'violations'>, isBuiltIn: boolean): boolean {
  if (first === undefined) return false;
  return isBuiltIn || (first.finding ?? first.history) !== undefined || (verdict === 'violation' && first.spec !== undefined);
}

export function formKindOf(
  { verdict, violations: [first], reason = '', case: run }: Pick<Run, 'verdict' | 'violations' | 'reason' | 'case'>,
  spelling = ANY_SCRIPT,
): string {
  const place = first === undefined && verdict === 'crash' ? userLine(reason) : undefined;
  const message = masked(first?.seenInIds ?? first?.seen ?? reason, () => '0');
  const hosts = hostsOf(run);
  const check = first === undefined ? verdict : withoutHosts(first.invariant, hosts);
  return kindFrom(check, message, [...hosts, ...(first?.nodes ?? [])], spelling, place);
}

/** For a failure of which only the signature is known. */
export function kindOfSignature(signature: string, check: string, hosts: readonly string[]): string {
  const [, message = '', place] = new RegExp(`^(.*?)(?:${THROWN_AT}(\\S+:\\d+))?$`, 's').exec(signature) ?? [];
  const seen = message.startsWith(check) ? message.slice(check.length).replace(/^: /, '') : message;
  return kindFrom(withoutHosts(check, hosts), seen, hosts, ANY_SCRIPT, place);
}

function kindFrom(check: string, message: string, hosts: readonly string[], spelling: Spelling, place = ''): string {
  const form = messageForm(check, message, hosts, spelling, HISTORY_FINDING);
  const name = slug(masked(check)).split('-').slice(0, WORDS_MAX).join('-');
  return `${name}-${shortDigest([check, form, place.replaceAll('\\', '/')])}`;
}
