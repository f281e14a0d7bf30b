export const query = { endpoint: 'rpc', request: 'web3_clientVersion', value: 'result' } as const;

export const HTTP = { port: { options: ['http.port'], defaults: ['8545'] }, host: { options: ['http.addr'] } } as const;
