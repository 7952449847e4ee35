/** What a report says about a run in which hosts have several versions. */
import type { Rollout } from '../src/core/rollout.js';
import type { Run } from '../src/core/run.js';
import type { Explanation } from './explanation.js';
import { duration } from './text.js';

export function describeRollout({ kind, waves, atMicros, gapMicros, isRepeated }: Rollout): string {
  const order = waves.map((wave) => wave.join(' + ')).join(', ');
  const name = kind === 'rollback' && isRepeated === true ? 'rollback and forward again' : kind;
  if (waves.length === 0) return `${name}: no host is upgraded`;
  return `${name}: ${order}, due after ${duration(atMicros)}${kind === 'all-at-once' ? '' : `, with gaps of ${duration(gapMicros)}`}`;
}

/** What each host has run, in order. Undefined if none has two versions. */
export function versionsSentence({ versions, case: { rollout } }: Run): string | undefined {
  if (versions === undefined) return undefined;
  const hosts = Object.entries(versions).map(([host, names]) => `${host}: ${names.join(', then ')}`);
  return `${hosts.join('; ')}${rollout === undefined ? '' : ` (rollout '${rollout.kind}')`}`;
}

/** Whether the failure needs the upgrade. Undefined when that was not tried. */
export function upgradeSentence({ versionsAlone }: Explanation): string | undefined {
  if (versionsAlone === undefined) return undefined;
  const tried = Object.entries(versionsAlone);
  const alike = tried.filter(([, result]) => result === 'fails alike').map(([version]) => `the ${version} version`);
  if (alike.length > 0) return `it needs no upgrade: it also happens with ${alike.length > 1 ? 'either version' : alike[0]} alone`;
  if (versionsAlone.previous === 'passes' && versionsAlone.current === 'passes')
    return 'it needs the upgrade: the same case passes with either version alone';
  const results = tried.map(([version, result]) => `${result} with the ${version} version alone`);
  return `the same case ${results.join(', and ')}${tried.length === 1 ? '; the other version was not tried alone' : ''}`;
}
