package io.flotilla.broker.coordinator.group.core.assignor;

import org.junit.jupiter.api.Tag;

/** Checks the same properties on hundreds of groups, which takes seconds. */
@Tag("system")
class AssignorSweepTest extends AssignorPropertiesTest {
    @Override
    int seeds() {
        return 200;
    }
}
