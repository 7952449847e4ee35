/** The services of a node's configuration. An error response may quote its request, and goes on to callers, models and the log. */
import type { Bytes, Services } from '../core/ports.js';
import { MASK } from '../core/secrets/known-secrets.js';
import type { HttpService } from './http-services.js';

/** Shorter values, such as the placeholder key of a local server, would match ordinary words. */
const CREDENTIAL_CHARACTERS_MIN = 6;

/** Knows which services there are, and masks the values of their configured headers in error responses. */
export const configuredServices = (services: Services, configured: ReadonlyMap<string, HttpService>): Services => ({
  has: (service) => configured.has(service),
  async call(request) {
    const response = await services.call(request);
    if (response.status < 300) return response;
    return { ...response, body: masked(response.body, Object.values(configured.get(request.service)?.headers ?? {})) };
  },
});

function masked(body: Bytes, headerValues: readonly string[]): Bytes {
  const spellings = headerValues
    // Without a scheme such as `Bearer`.
    .map((value) => value.trim().replace(/^\w+ +/, ''))
    .filter((credential) => credential.length >= CREDENTIAL_CHARACTERS_MIN)
    .flatMap((credential) => {
      const inJson = JSON.stringify(credential).slice(1, -1);
      return [credential, inJson, inJson.replaceAll('/', '\\/'), encodeURIComponent(credential)];
    });
  const text = new TextDecoder().decode(body);
  const safe = spellings.reduce((rest, spelling) => rest.replaceAll(spelling, MASK), text);
  return safe === text ? body : new TextEncoder().encode(safe);
}
