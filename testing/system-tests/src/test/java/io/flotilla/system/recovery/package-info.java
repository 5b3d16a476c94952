/** Operator mistakes and recovery procedures, on nodes in the test's JVM. */
@NullMarked
package io.flotilla.system.recovery;

import org.jspecify.annotations.NullMarked;
