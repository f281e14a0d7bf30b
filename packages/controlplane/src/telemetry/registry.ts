import { Registry } from 'prom-client';

/** A dedicated registry, so that metrics registered by libraries are not exported. */
export const metrics = new Registry();
