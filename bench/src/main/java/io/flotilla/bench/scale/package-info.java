/** Measures how the cost of an operation grows with its size. Knows the nodes only through their public protocols. */
@NullMarked
package io.flotilla.bench.scale;

import org.jspecify.annotations.NullMarked;
