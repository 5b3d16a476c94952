/** Helpers for the tests of any module. They know nothing above the model, and the product never uses them. */
@NullMarked
package io.flotilla.testsupport;

import org.jspecify.annotations.NullMarked;
