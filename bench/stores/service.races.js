import { defineRaces, mongodb, mysql, postgres } from 'kelpie-dst';

const { STORE } = process.env;

export default defineRaces({
  app: './service.js',
  env: { DATABASE_URL: `${STORE}://${STORE === 'mongodb' ? '' : 'app@'}db/bank` },
  hosts: { db: { postgres, mysql, mongodb }[STORE]() },
  setUp: [['POST', '/open']],
  requests: {
    withdraw: ['POST', '/withdraw'],
    deposit: ['POST', '/deposit'],
    bonus: ['POST', '/bonus'],
    wallet: ['GET', '/wallet'],
  },
});
