#!/usr/bin/env node
import { hoodcloudProgram, runProgram } from '../app/command-line.ts';

await runProgram(hoodcloudProgram());
