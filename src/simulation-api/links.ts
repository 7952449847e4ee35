/** The methods of `sim` that control the network by hand. */
import type { HostGroup, Hosts, LinkChange } from '../core/hosts.js';
import { checkOptions, type OptionNames } from '../core/options.js';
import { UsageError } from '../core/usage-error.js';
import { checkNetwork } from './settings.js';
import { type LinkOptions, type LinkSettings, micros, type Sim } from './sim.js';

const LINK_OPTIONS: OptionNames<LinkOptions> = { oneWay: true };
const LINK_SETTINGS: OptionNames<LinkSettings> = { ...LINK_OPTIONS, latencyMs: true, lossPercent: true };

export function linkControl(hosts: Hosts): Pick<Sim, 'partition' | 'heal' | 'hold' | 'release' | 'link'> {
  const change = (a: HostGroup, b: HostGroup, { oneWay = false }: LinkOptions, changed: LinkChange): void => {
    hosts.changeLinks(a, b, changed);
    if (!oneWay) hosts.changeLinks(b, a, changed);
  };
  const method =
    (name: string, changed: LinkChange) =>
    (a: HostGroup | undefined, b: HostGroup | undefined, options: LinkOptions = {}): void => {
      if (a === undefined || b === undefined) throw new UsageError(`sim.${name} needs two hosts or groups, as in sim.${name}('app', 'db')`);
      checkOptions(`sim.${name}`, options, LINK_OPTIONS);
      change(a, b, options, changed);
    };
  return {
    partition: method('partition', { isCut: true }),
    // A program may pass `sim.heal` as a callback, which then gets other arguments.
    heal: (a?: HostGroup, b?: HostGroup, options?: LinkOptions) =>
      typeof a === 'string' || Array.isArray(a) ? method('heal', { isCut: false })(a, b, options) : hosts.heal(),
    hold: method('hold', { isHolding: true }),
    release: method('release', { isHolding: false }),
    link(a, b, settings) {
      checkOptions('sim.link', settings, LINK_SETTINGS);
      const { latencyMs, lossPercent } = settings ?? {};
      if (latencyMs === undefined && lossPercent === undefined) throw new UsageError('sim.link needs latencyMs or lossPercent');
      checkNetwork('sim.link', settings);
      change(a, b, settings, {
        ...(latencyMs === undefined ? {} : { latencyMicros: micros(latencyMs) }),
        ...(lossPercent === undefined ? {} : { lossPerMille: Math.round(lossPercent * 10) }),
      });
    },
  };
}
