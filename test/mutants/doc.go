// Package mutants lists the deliberate faults that the tests do not find. Run it with "make mutants".
// There is no quota: read the survivors, and add a test for each one that could harm a user.
//
// In the alert logic, a mutant has one operator replaced, and only the tests of its own package may
// kill it. In internal/recovery, a mutant lacks one condition, and the tests of the commands count too.
//
// Mutation tools compile each mutant, which takes hours on two cores. Here all mutants are compiled
// together, and the variable MUTANT selects one. A mutant runs only with the tests that reach it.
package mutants
