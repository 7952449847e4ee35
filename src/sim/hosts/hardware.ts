/** What the hosts on one machine share: its clocks, disk, power and numbers of processes. Most machines have one host. */
import type { Micros, NodeId, Random } from '../../core/ports.js';
import { NodeClock } from './clock.js';
import { FAST_DISK, SimDisk } from '../disk/disk.js';
import type { Host } from '../kernel/host.js';
import type { Process } from '../kernel/process.js';

/** At the beginning of a run, machines have different uptimes up to this one. */
const UPTIME_MICROS_MAX: Micros = 30 * 86_400 * 1_000_000;
const FIRST_PID = 101;

/** A host, as its machine sees it. */
interface Tenant {
  readonly node: NodeId;
  readonly process: Process | undefined;
  keepsUnsynced: boolean;
  restart(): boolean;
}

export class Hardware {
  readonly clock: NodeClock;
  readonly disk: SimDisk;
  readonly hosts: Tenant[] = [];
  /** Hosts that went down with the power that another host lost. They start when that one does. */
  readonly powerless: Tenant[] = [];
  /** False from a power loss until a program runs again. Such a machine answers nothing. */
  hasPower = true;
  #nextPid = FIRST_PID;

  /** @param name that of its first host */
  constructor(
    readonly name: NodeId,
    kernel: Host,
    random: Random,
    isFast: boolean,
  ) {
    this.clock = new NodeClock(random.fork('uptime').int(UPTIME_MICROS_MAX));
    this.disk = new SimDisk(kernel, name, isFast ? FAST_DISK : {});
  }

  newPid(): number {
    return this.#nextPid++;
  }

  find(pid: number): Process | undefined {
    return this.hosts.flatMap(({ process }) => process?.family() ?? []).find((one) => one.pid === pid && !one.isThread);
  }
}
