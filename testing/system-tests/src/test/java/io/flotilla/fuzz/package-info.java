/**
 * Fuzz targets for the decoders, which may fail only with their documented errors. A target throws if that does not
 * hold. {@code scripts/dev/fuzz.sh} runs the targets under Jazzer, and the tests run them on seeded mutations. Uses
 * only public types.
 */
@NullMarked
package io.flotilla.fuzz;

import org.jspecify.annotations.NullMarked;
