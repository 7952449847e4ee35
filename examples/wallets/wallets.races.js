import { defineRaces, mongodb } from 'kelpie-dst';

export default defineRaces({
  app: './server.js',
  env: { DATABASE_URL: 'mongodb://db/app', BUG: process.env.BUG ?? '' },
  hosts: { db: mongodb({ schema: { files: './schema.json' } }) },
  requests: { pay: ['POST', '/payments', { id: 'p1', wallet: 'family', cents: 100 }] },
});
