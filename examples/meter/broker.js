// An existing MQTT broker, Aedes, as a host. Any server that is written in JavaScript runs in this way.
import { createServer } from 'node:net';
import { Aedes } from 'aedes';

const broker = await Aedes.createBroker();
createServer(broker.handle).listen(1883);
