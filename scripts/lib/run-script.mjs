/**
 * Runs the main function of a script. A failure is reported as a message instead of a stack trace.
 */
export async function runScript(main) {
  try {
    await main()
  } catch (error) {
    console.error(`error: ${error.message}`)
    process.exitCode = 1
  }
}
