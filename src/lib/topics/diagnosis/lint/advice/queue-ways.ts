import {covers} from '../../../../core/message/subject.ts'
import {command, listOwnFilters} from '../setup.ts'
import {resetTo} from './consumer-ways.ts'
import {riskyWay, type Situation, type Ways, way} from './way.ts'

/** With more subjects, a person has to choose a wildcard. */
const MAX_SUBJECTS = 3

/** The evidence names one cause, or both if the figures do not tell them apart. */
export function adviseOnStuckMessages(situation: Situation): Ways {
  const {stream, consumers, problem} = situation
  if (consumers.length === 0) {
    const add = command('consumer', 'add', [stream.config.name, 'WORKER'], '--pull', '--defaults')
    return [way('then start clients for it', add)]
  }
  return [
    ...(problem.evidence.includes('filter matches') ? endUnmatched(situation) : []),
    ...(/last delivery|deliver again/.test(problem.evidence) ? endExhausted(situation) : []),
  ]
}

function endUnmatched({stream: {config}, consumers, subjects}: Situation): Ways {
  const filters = consumers.flatMap(listOwnFilters)
  const unmatched = subjects.filter((name) => !filters.some((filter) => covers(filter, name)))
  // As the value of a flag, such a subject would stand for others.
  const isAmbiguous = unmatched.some((name) => /[*>,]/.test(name))
  if (unmatched.length === 0 || unmatched.length > MAX_SUBJECTS || isAmbiguous) {
    return [way('add a consumer for the subjects that have none: a wider filter would skip them')]
  }

  const names = new Set(consumers.map(({name}) => name))
  const add = (subject: string) => {
    let name = subject.replace(/\W/g, '_').toUpperCase()
    while (names.has(name)) name += '_NEW'
    names.add(name)
    const flags = ['--pull', '--filter', subject, '--defaults']
    return command('consumer', 'add', [config.name, name], ...flags)
  }

  return [
    way('then start clients for them', ...unmatched.map(add)),
    !config.deny_purge && riskyWay('a purge of their subjects deletes them unprocessed'),
  ]
}

function endExhausted(situation: Situation): Ways {
  const {stream, consumers, problem} = situation
  const consumer = consumers.find(({name}) => name === problem.consumer)
  // Acknowledged messages have left the queue, so they are not delivered again.
  const reset = consumer && resetTo({...situation, consumer}, stream.state.first_seq)
  const replay = ['dead-letters', 'replay', '--stream', stream.config.name]
  return [
    reset
      ? way('delivers them again; fix the clients first', reset)
      : way('publishes those that have a dead letter again; fix the clients first', replay),
    way('read each with `nats stream get`, publish it again, and remove it with `nats stream rmm`'),
  ]
}
