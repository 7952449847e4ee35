/** Calls of actors. */
import type { FastifyInstance } from 'fastify';
import { KelpieError } from '../../values/errors.js';
import { actorRef } from '../../values/ids.js';
import type { Json } from '../../values/json.js';
import { RESERVED } from '../actor-modules.js';
import type { FrontAccess } from './front-access.js';
import { keyOf, preferencesOf } from './request-options.js';

export function actorRoutes(app: FastifyInstance, front: FrontAccess): void {
  app.post<{ Params: { readonly namespace: string; readonly id: string; readonly operation: string } }>(
    '/v1/actors/:namespace/:id/:operation',
    async (request) => {
      const { namespace, id, operation } = request.params;
      // The operations of the runtime's own actors are no interface.
      if (RESERVED.includes(namespace)) throw new KelpieError('invalid-argument', `${namespace} is reserved; agents are under /v1/agents`);
      const { waitMicros } = preferencesOf(request, front.settings.requestMicrosMax);
      const payload = (request.body ?? null) as Json;
      const options = { ...keyOf(request), deadlineMicros: waitMicros };
      const answer = await front.serving().caller.invoke(actorRef(namespace, id), operation, payload, options);
      if (answer.kind !== 'ok') throw answer.error;
      return { result: answer.result };
    },
  );
}
