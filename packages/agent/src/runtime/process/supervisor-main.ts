import { Supervisor } from './supervisor.ts';

await Supervisor.run(process.argv[2] ?? '');
