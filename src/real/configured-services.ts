/** The services of a node's configuration. An error response may quote its request, and goes on to callers, models and the log. */
import type { Services } from '../core/ports.js';
import type { HttpService } from './http-services.js';
import { credentialsOfHeader, masking } from './known-credentials.js';

/** Knows which services there are, and masks the values of their configured headers in error responses. */
export const configuredServices = (services: Services, configured: ReadonlyMap<string, HttpService>): Services => ({
  has: (service) => configured.has(service),
  async call(request) {
    const response = await services.call(request);
    if (response.status < 300) return response;
    const text = new TextDecoder().decode(response.body);
    const safe = masking(Object.values(configured.get(request.service)?.headers ?? {}).flatMap(credentialsOfHeader))(text);
    return safe === text ? response : { ...response, body: new TextEncoder().encode(safe) };
  },
});
