#!/usr/bin/env node
import '../bootstrap/need-node.mjs';

// Loaded after the check, because an older Node fails on its imports with a syntax error.
await import('./commands.ts');
