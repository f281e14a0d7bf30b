import { describeRuntimeContract } from '../conformance/conformance.ts';
import { makeFakeService } from '../runtime/fake-service.ts';

describeRuntimeContract('the fake adapter', () => makeFakeService());
