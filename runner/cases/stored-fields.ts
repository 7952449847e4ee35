/** Schemas of the fields that case files and storm directories share. */
import { z } from 'zod';

export const SEED_SCHEMA = z.union([z.int().min(0), z.string().regex(/^[0-9a-f]{40}$/)]);

export const ORIGIN_SCHEMA = z.object({
  version: z.string(),
  commit: z.string().optional(),
  modified: z.literal(true).optional(),
  node: z.string().optional(),
  platform: z.string().optional(),
  arch: z.string().optional(),
});
