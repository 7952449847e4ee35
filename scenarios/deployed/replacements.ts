/**
 * A replacement runs on a new host under the name of its predecessor. Invariants and specs take the host of an event for its node, so they
 * see the replacement as that node: when it registers, the node starts again with an empty disk.
 */
import { endsProcess } from '../../invariants/shared/processes.js';
import type { NodeId, ProgramEvent } from '../../src/core/ports.js';
import type { TraceEvent, TraceListener, WorldEvent } from '../../src/core/trace.js';
import { bodyOf } from '../../src/kelpie/events/kelpie-events.js';

interface Host {
  /** Of the node that its events count for. */
  name: NodeId;
  /** Processes that this node had on earlier hosts. */
  incarnationsBefore: number;
  incarnation: number;
  isUp: boolean;
  /** Until it registers: the name that it waits for, and the events with its settings. */
  waiting?: { readonly name: NodeId; readonly settings: ProgramEvent[] } | undefined;
}

export function underNodeNames(judge: TraceListener): TraceListener {
  const hosts = new Map<NodeId, Host>();
  /** By the name of a node that was replaced, its present host. */
  const successors = new Map<NodeId, Host>();

  const pass = (event: TraceEvent, { name, incarnationsBefore, incarnation: own }: Host, body: ProgramEvent | WorldEvent): void => {
    const incarnation = incarnationsBefore + own;
    judge({ ...event, node: name, incarnation, body });
  };

  const takeOver = (event: TraceEvent, host: Host, { name, settings }: NonNullable<Host['waiting']>): void => {
    const predecessor = successors.get(name) ?? hosts.get(name);
    if (predecessor?.isUp === true) pass(event, predecessor, { type: 'probe.replaced' });
    successors.set(name, host);
    host.name = name;
    host.incarnationsBefore = (predecessor?.incarnationsBefore ?? 0) + (predecessor?.incarnation ?? 0);
    host.waiting = undefined;
    pass(event, host, { type: 'disk', operation: 'wipe', path: '', outcome: 'damaged', disk: name });
    pass(event, host, { type: 'boot', reason: 'restart' });
    for (const body of settings) pass(event, host, body);
  };

  return (event) => {
    const { node, incarnation, body } = event;
    if (body.type === 'boot')
      hosts.set(node, Object.assign(hosts.get(node) ?? { name: node, incarnationsBefore: 0 }, { incarnation, isUp: true }));
    const host = hosts.get(node);
    // The commit of a process that has died names its host.
    const sender = body.type === 'database' && 'node' in body ? hosts.get(String(body.node)) : undefined;
    if (sender !== undefined) return judge({ ...event, body: { ...body, node: sender.name } as ProgramEvent });
    if (host === undefined) return judge(event);
    const probe = bodyOf(event);
    if (probe.type === 'probe.replaces' && host.name === node) {
      if (host.waiting === undefined) {
        judge(event);
        pass(event, host, { type: 'exit' });
      }
      host.waiting = { name: probe.name, settings: [] };
    }
    if (host.waiting !== undefined) {
      if (body.type === 'node.settings') host.waiting.settings.push(body);
      if (body.type !== 'node.register') return;
      takeOver(event, host, host.waiting);
    }
    if (endsProcess(event)) {
      host.isUp = false;
      // For specs, its node went down when its successor registered.
      if ((successors.get(host.name) ?? host) !== host) return pass(event, host, { ...body, isReplaced: true } as ProgramEvent);
    }
    if (host.name === node) judge(event);
    else pass(event, host, body);
  };
}
