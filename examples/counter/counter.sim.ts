import { type HostContext, simulation } from 'kelpie-dst';

const BUG = process.env['BUG'] === '1';

export default simulation('no increment is lost', async (sim) => {
  let count = 0;
  sim.host('server', (host) => {
    host.handle((request) => {
      if (request === 'read') return count;
      count = request === 'add' ? count + 1 : Number(request);
      return count;
    });
  });
  const add = async (host: HostContext) => {
    if (BUG) await host.request('server', Number(await host.request('server', 'read')) + 1);
    else await host.request('server', 'add');
  };
  await Promise.all(['ann', 'ben'].map((name) => sim.host(name, add).finished));
  sim.assert(count === 2, `two clients added 1 each, but the counter is ${count}`);
});
