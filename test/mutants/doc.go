// Package mutants measures how many deliberate faults the tests of the alert logic find. A mutant
// has one operator replaced, and only the tests of its own package may kill it. Run it with
// "make mutants".
//
// Mutation tools compile each mutant, which takes hours on two cores. Here each package is compiled
// once: a function gets a copy of its body per mutant, and the variable MUTANT selects one.
package mutants
