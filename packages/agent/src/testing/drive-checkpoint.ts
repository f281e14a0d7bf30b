import { join } from 'node:path';
import { Checkpoints } from '../checkpoint/checkpoints.ts';
import { takeCheckpoint } from './chain-data.ts';

// For the system call sweep: `drive-checkpoint DIRECTORY take|restore|revert` works on `home` in that directory.
const [, , root = '', operation] = process.argv;
const checkpoints = new Checkpoints({ stateDir: join(root, 'state'), dataDir: join(root, 'home'), minFreeGb: 0 });
if (operation === 'take') await takeCheckpoint(checkpoints, 'a');
else if (operation === 'restore') await checkpoints.restore('a');
else await checkpoints.revert('a', 'rollback');
