import http from 'node:http';

http.createServer((_request, response) => response.end('0')).listen(8080);
