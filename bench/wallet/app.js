/** A wallet service on express, TypeORM and ioredis. It runs unchanged as a real process and as a host. */
import express from 'express';
import { Redis } from 'ioredis';
import { DataSource, EntitySchema } from 'typeorm';

const { BUG, DATABASE_URL, PORT, REDIS_URL } = process.env;
const TIMEOUT_MS = 2_000;
const REQUESTS_PER_MINUTE = 10_000;

const Account = new EntitySchema({ name: 'account', columns: { id: { type: 'text', primary: true }, balance: { type: 'int' } } });
const Deposit = new EntitySchema({ name: 'deposit', columns: { id: { type: 'text', primary: true }, amount: { type: 'int' } } });

const database = await new DataSource({
  type: 'postgres',
  url: DATABASE_URL,
  entities: [Account, Deposit],
  connectTimeoutMS: TIMEOUT_MS,
  // No `query_timeout`: when the rollback times out too, the connection returns to the pool within its transaction, and the next request commits it.
  extra: {
    idle_in_transaction_session_timeout: TIMEOUT_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: 5_000,
  },
}).initialize();
const redis = new Redis(REDIS_URL, { commandTimeout: TIMEOUT_MS, socketTimeout: TIMEOUT_MS }).on('error', () => undefined);

/** With `BUG=1`, the balance is read and written without a lock. */
async function credit(manager, id, amount) {
  if (BUG !== '1') return manager.increment(Account, { id }, 'balance', amount);
  const { balance } = await manager.findOneByOrFail(Account, { id });
  return manager.update(Account, { id }, { balance: balance + amount });
}

express()
  .use(express.json())
  .use(async (request, response, next) => {
    const key = `requests:${request.get('user')}`;
    const [[error, count]] = await redis.multi().incr(key).expire(key, 60, 'NX').exec();
    if (count > REQUESTS_PER_MINUTE) response.sendStatus(429);
    else next(error);
  })
  .get('/accounts/:id', async ({ params }, response) => response.json(await database.manager.findOneByOrFail(Account, { id: params.id })))
  .post('/accounts/:id/deposits', async ({ params, body }, response) => {
    await database.transaction(async (manager) => {
      const { raw } = await manager.createQueryBuilder().insert().into(Deposit).values(body).orIgnore().returning('id').execute();
      if (raw.length > 0) await credit(manager, params.id, body.amount);
    });
    response.status(201).json({ id: body.id });
  })
  .use((error, _request, response, _next) => response.status(500).json({ error: error.message }))
  .listen(Number(PORT));
