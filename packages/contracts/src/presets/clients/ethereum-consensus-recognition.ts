export const version = {
  query: { endpoint: 'beacon', request: '/eth/v1/node/version', value: 'data.version' },
  args: ['--version'],
} as const;
