import type {CausedProblem} from '../health.ts'
import {findAhead, mayBeAhead} from './ahead.ts'
import {findBehind, mayBeBehind} from './behind.ts'
import {findSkipped} from './missed.ts'
import type {StreamObservation} from './sample.ts'
import {findStuck, isQuiet, mayBeStuck} from './stuck.ts'

/** Finds the problems that only a stream and its consumers together show. */
export const findProgressProblems = (observation: StreamObservation): CausedProblem[] => [
  ...findSkipped(observation),
  ...findAhead(observation),
  ...findBehind(observation),
  ...findStuck(observation),
]

export const needsSecondSample = (observation: StreamObservation): boolean =>
  observation.consumers.some((consumer) => mayBeBehind(observation, consumer)) ||
  mayBeAhead(observation) ||
  (mayBeStuck(observation) && !isQuiet(observation))
