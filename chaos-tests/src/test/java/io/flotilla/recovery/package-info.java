/** Operator mistakes and recovery procedures, on nodes in the test's JVM. */
@NullMarked
package io.flotilla.recovery;

import org.jspecify.annotations.NullMarked;
