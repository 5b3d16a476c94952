/**
 * Compares this build's interfaces with lists of the released ones. scripts/dev/check-compatibility.sh compiles all but
 * the test on their own, so they must not use other test code.
 */
@NullMarked
package io.flotilla.system.interfaces;

import org.jspecify.annotations.NullMarked;
