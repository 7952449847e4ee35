/** The setting `http` of a node: where its HTTP front listens, who may use it, and its limits. */
import { z } from 'zod';
import { isLoopback } from './node-port.js';

export const httpSettings = z
  .strictObject({
    host: z.string().min(1).default('127.0.0.1'),
    port: z.int().min(1).max(65_535),
    /** File with the bearer token that requests must have. */
    tokenFile: z.string().min(1).optional(),
    /** Environment variable with the bearer token. */
    tokenFromEnvironment: z.string().min(1).optional(),
    /** Encrypts the connections. Files in PEM format; with `authority`, callers need a certificate of that one too. */
    tls: z.strictObject({ certificate: z.string().min(1), key: z.string().min(1), authority: z.string().min(1).optional() }).optional(),
    /** Requests that are not answered. Further ones are refused. */
    openRequestsMax: z.int().min(1).max(100_000).default(1_000),
    bodyBytesMax: z.int().min(1_000).max(16_000_000).default(1_000_000),
    /** Longest time for one request. */
    requestMicrosMax: z.int().min(1_000).max(3_600_000_000).default(120_000_000),
  })
  .refine(({ tokenFile, tokenFromEnvironment }) => tokenFile === undefined || tokenFromEnvironment === undefined, {
    path: ['tokenFromEnvironment'],
    error: 'expected either this or tokenFile',
  })
  .refine(({ host, tokenFile, tokenFromEnvironment }) => isLoopback(host) || (tokenFile ?? tokenFromEnvironment) !== undefined, {
    path: ['host'],
    error: 'expected a loopback address, or a token (tokenFile or tokenFromEnvironment) because other machines can reach this one',
  });

export type HttpSettings = z.infer<typeof httpSettings>;
