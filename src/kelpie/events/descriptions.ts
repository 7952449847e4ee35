/** Kelpie's events as reports need them: their sentences, how much each explains, and the actor, call or member that it is about. */
import {
  describing,
  type EventDescription,
  type EventDescriptions,
  type EventFields,
  type EventTrait,
  extended,
} from '../../core/event-descriptions.js';
import { WORLD_SENTENCES } from '../../core/trace.js';
import { type EventBody, SENTENCES } from './kelpie-events.js';
import { OVERVIEW } from './overview-descriptions.js';

/** Some events say the same as another one beside them, and so have little. */
const IMPORTANCE: Readonly<Record<string, number>> = {
  'op.invoke': 50,
  'op.ok': 46,
  'op.fail': 46,
  'op.info': 46,
  'client.invoke': 52,
  'client.attempt': 8,
  'client.answer': 47,
  'request.accept': 22,
  'request.refuse': 48,
  'mailbox.enter': 4,
  'mailbox.turn': 4,
  'mailbox.leave': 4,
  'request.duplicate': 40,
  'request.answer': 20,
  'invoke.start': 44,
  'invoke.end': 26,
  'activate.start': 42,
  'activate.load': 38,
  'activate.done': 18,
  'activate.drop': 50,
  'place.newer': 64,
  'claim.read': 43,
  'claim.commit': 64,
  'claim.release': 56,
  'lease.renew': 12,
  'lease.lost': 52,
  'lease.judge-expired': 56,
  'agent.key': 26,
  'node.register': 47,
  'node.settings': 4,
  'node.sizes': 4,
  'node.list': 10,
  'sweep.page': 4,
  'sweep.retired': 4,
  'sweep.sandboxes': 4,
  'sandbox.wait': 14,
  'sandbox.wait-end': 14,
  'drill.expect': 60,
  'trouble.begin': 70,
  'trouble.end': 10,
  'probe.file': 4,
  'probe.removed': 4,
  'probe.stopped': 4,
  'node.avoid': 14,
  'node.hear-stop': 14,
  'node.trust': 14,
  'node.stop': 58,
  'failover.actor': 56,
  'migrate.move': 58,
  'migrate.stop': 50,
  'commit.fenced': 50,
  'commit.unknown': 52,
  'commit.conflict': 41,
  rollback: 41,
  'primary.elect': 56,
  'member.state': 54,
  'lease.expire-local': 54,
  'kv.read': 14,
  'kv.list': 14,
  'kv.write': 36,
  'commit.start': 45,
  'commit.done': 48,
  'wal.recover': 30,
  'wal.apply': 10,
  'wal.replayed': 10,
  'audit.node': 20,
  'audit.actor': 20,
  'audit.end': 4,
  'heartbeat.trust': 14,
  'heartbeat.report': 14,
  'primary.view': 10,
} satisfies Partial<Record<EventBody['type'], number>>;
const IMPORTANCE_OF_STEPS = 42;

const TRAITS: readonly (readonly [types: RegExp, trait: EventTrait])[] = [
  [/^drill\.step$/, 'begins-step'],
  [/^op\.invoke$/, 'begins-operation'],
  [/^op\.(?:ok|fail|info)$/, 'ends-operation'],
  [/^client\.invoke$/, 'begins-call'],
  [/^client\./, 'part-of-call'],
  [/^claim\.commit$/, 'gains-subject'],
  [/^(?:claim\.release|lease\.lost|lease\.expire-local|activate\.drop)$/, 'loses-subject'],
  [/^(?:failover\.actor|migrate\.move)$/, 'moves-subject'],
  [/^commit\.done$/, 'changes-subject'],
  [/^(?:invoke\.start|deactivate\.start|reminder\.(?:find|fire))$/, 'begins-work'],
  [/^(?:commit\.start|call\.start|reminder\.write)$/, 'part-of-write'],
  [/^(?:forward\.fail|request\.(?:duplicate|refuse)|commit\.(?:unknown|conflict|fenced)|rollback)$/, 'retries'],
  [/^(?:node|member|failover|primary|trouble)\./, 'about-host'],
  [/^(?:audit\.|node\.sizes$)/, 'reads-back'],
  [/^(?:kv\.read|kv\.list|request\.duplicate|client\.attempt|lease\.renew|mailbox\.\w+)$/, 'routine'],
  [/^lease\./, 'depends-on-clocks'],
];

const textOf = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined);

/** Names that tie the events of one call, claim or commit together. */
function links({ type, actor, request, claim, op, migration, commit, key }: EventFields): readonly string[] {
  // Only an actor's own commits have different names. An entry of a log has the name of its operation as its key.
  const ofCommit = typeof commit === 'string' ? `${textOf(actor)} ${commit}` : undefined;
  return [request, claim, op, migration, ofCommit, textOf(type)?.startsWith('wal.') === true ? key : undefined].flatMap(
    (one) => textOf(one) ?? [],
  );
}

const OF_ALL: EventDescription = {
  subject: ({ actor }, details) => textOf(actor ?? details['actor']),
  operation: ({ op }) => textOf(op),
  host: ({ member }) => textOf(member),
  links,
};

const described = Object.entries(describing(SENTENCES, (type) => IMPORTANCE[type] ?? IMPORTANCE_OF_STEPS))
  .filter(([type]) => !Object.hasOwn(WORLD_SENTENCES, type))
  .map(
    ([type, description]) =>
      [type, { ...description, traits: TRAITS.filter(([types]) => types.test(type)).map(([, trait]) => trait) }] as const,
  );

export const kelpieEvents: EventDescriptions = extended({ '*': OF_ALL, ...Object.fromEntries(described) }, OVERVIEW);
