// Test clusters whose runs begin with chosen replay rules, as the runs of earlier releases have begun.
import { env } from "node:process";
import { type TestCluster, testCluster, type TestOptions } from "edri/testing";

/** The rules of a run that a worker of 0.7.0 has begun without a declaration. */
export const olderRules = 5;
export const currentRules = 7;

export async function clusterWithRules(rules: number, options: TestOptions): Promise<TestCluster> {
  env.EDRI_TEST_REPLAY_RULES = String(rules);
  try {
    return await testCluster(options);
  } finally {
    delete env.EDRI_TEST_REPLAY_RULES;
  }
}
