/** Architecture rules over the compiled classes of all modules: layers, cycles and purity. */
@NullMarked
package io.flotilla.architecture;

import org.jspecify.annotations.NullMarked;
