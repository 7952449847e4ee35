/** What operators and their programs ask: health, metrics, and the view of the cluster. */
import type { FastifyInstance } from 'fastify';
import { type StalledName, type StalledOperations, stalledOperations } from '../../repeats/stalled-operations.js';
import { KelpieError } from '../../values/errors.js';
import { nodeId, parseActorKey } from '../../values/ids.js';
import { clusterPage } from './cluster-page.js';
import { actorPage, type ActorPage, clusterView } from './cluster-view.js';
import type { FrontAccess } from './front-access.js';
import type { Metrics } from './metrics.js';
import { numberIn } from './request-options.js';

interface PageOfActors {
  readonly Querystring: { readonly node?: string; readonly after?: string; readonly limit?: string };
}

const ACTORS_MAX = 1_000;

function stalledName(given: unknown): StalledName {
  const { actor, request } = Object(given) as Readonly<Record<string, unknown>>;
  if (typeof actor === 'string' && typeof request === 'string') return { actor, request };
  throw new KelpieError(
    'invalid-argument',
    'a stalled operation is named by the strings actor and request; take both from GET /v1/stalled',
  );
}

export function operatorRoutes(app: FastifyInstance, front: FrontAccess, metrics: Metrics): void {
  const health = () => ({ status: front.phase, node: front.node });
  app.get('/health/live', { config: { isOpen: true } }, health);
  for (const path of ['/health', '/health/ready']) {
    app.get(path, { config: { isOpen: true } }, (_, reply) => reply.code(front.phase === 'ready' ? 200 : 503).send(health()));
  }

  app.get('/metrics', { config: { despiteOverload: true } }, async (_, reply) =>
    reply.header('content-type', metrics.contentType).send(await metrics.text()),
  );

  const actors = ({ node, after, limit }: PageOfActors['Querystring']): Promise<ActorPage> => {
    const count = numberIn(limit, 'limit') ?? 100;
    if (count < 1 || count > ACTORS_MAX) throw new KelpieError('invalid-argument', `limit must be from 1 to ${ACTORS_MAX}, is ${count}`);
    const last = after === undefined ? undefined : parseActorKey(after).key;
    return actorPage(front.serving().access, nodeId(node ?? front.node), count, last);
  };
  app.get('/v1/cluster', () => clusterView(front.serving().access));
  app.get<PageOfActors>('/v1/cluster/actors', ({ query }) => actors(query));
  const stalled = (): StalledOperations => stalledOperations(front.serving().access);
  app.get<{ readonly Querystring: Partial<StalledName> }>('/v1/stalled', async ({ query: { actor, request } }) => ({
    operations: await stalled().list((actor ?? request) === undefined ? undefined : stalledName({ actor, request })),
  }));
  for (const order of ['retry', 'drop'] as const) {
    app.post(`/v1/stalled/${order}`, async ({ body }) => {
      await stalled()[order](stalledName(body));
      return {};
    });
  }
  app.get<PageOfActors>('/admin', { config: { forBrowsers: true } }, async ({ query }, reply) => {
    const [view, page] = await Promise.all([clusterView(front.serving().access), actors(query)]);
    return reply
      .header('content-type', 'text/html; charset=utf-8')
      .header('content-security-policy', "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'")
      .header('cache-control', 'no-store')
      .send(clusterPage(view, query.node ?? front.node, page));
  });
}
