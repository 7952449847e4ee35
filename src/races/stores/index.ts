/** Every kind of store. */
import { awsKind } from './aws/aws.js';
import { mongodbKind } from './mongodb/mongodb.js';
import { mysqlKind } from './mysql/mysql.js';
import { postgresKind } from './postgres/postgres.js';
import { redisKind } from './redis/redis.js';
import type { StoreKind } from './store.js';

export const STORE_KINDS: readonly StoreKind[] = [postgresKind, redisKind, mysqlKind, mongodbKind, awsKind];
