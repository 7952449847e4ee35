/** What the routes use of their node. */
import type { AgentService } from '../../agents/agent-service.js';
import type { LocalCaller } from '../../calls/local-caller.js';
import type { NodeAccess } from '../../node-service.js';
import type { Clock } from '../../../core/ports.js';
import type { HttpSettings } from '../../../real/http-settings.js';

/** The node, once it serves. */
export interface ServingNode {
  readonly access: NodeAccess;
  readonly caller: LocalCaller;
  readonly agents: AgentService;
}

export interface FrontAccess {
  readonly node: string;
  readonly clock: Clock;
  readonly settings: HttpSettings;
  readonly phase: 'starting' | 'ready' | 'stopping';
  /** Errors: `node-unavailable` while the node starts. */
  serving(): ServingNode;
}
