import { importPauseImage } from '../../deploy/cluster-images.ts';

// The command of cluster.sh for a cluster that is used from outside. It ends with its input, and so with its user.
importPauseImage();
console.log(`ready ${process.env.CLUSTER_DIR}`);
process.stdin.resume();
