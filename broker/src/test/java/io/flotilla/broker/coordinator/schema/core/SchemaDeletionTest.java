package io.flotilla.broker.coordinator.schema.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.proto.internal.v1.RemoveVersions;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.SchemaVersion;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a deletion may remove, and what it must leave. */
class SchemaDeletionTest extends SchemaFixture {

    @Test
    void aSchemaStaysWhileAnotherSubjectHasIt() {
        int id = add(version("a", "one")).getId();
        add(version("b", "one"));

        remove("a", false);
        remove("a", true);

        assertThat(get(id, subject -> true).getVersionsList())
                .extracting(SchemaVersion::getSubject)
                .containsExactly("b");
        assertThat(core.usage()).returns(1, SchemaCore.Usage::subjects).returns(1, SchemaCore.Usage::schemas);
        assertThat(core.dropVersionsWithoutSchema()).isEmpty();
    }

    @Test
    void aVersionThatItsOwnSubjectReferencesIsDeletedOnlyWithTheReferrer() {
        SchemaVersion first = add(version("a", "one"));
        add(referencing(version("a", "two"), "a", first.getId()));

        assertThatThrownBy(() -> remove("a", first)).hasMessageContaining("SCHEMA_REFERENCED");
        remove("a", false);
        remove("a", true);
        assertThat(core.usage()).returns(0, SchemaCore.Usage::subjects).returns(0, SchemaCore.Usage::schemas);
    }

    @Test
    void aSchemaThatIsRegisteredAgainProtectsItsNewReferenceInsteadOfItsOldOne() {
        int shared = add(version("old", "address")).getId();
        add(version("new", "address"));
        add(referencing(version("a", "order"), "old", shared));
        remove("a", false);

        add(referencing(version("a", "order"), "new", shared));

        remove("old", false);
        assertThat(Subjects.live(subject("old"))).isEmpty();
        assertThatThrownBy(() -> remove("new", false)).hasMessageContaining("SCHEMA_REFERENCED");
    }

    @Test
    void theOldestKeySchemaStaysProtectedAfterALaterOneIsDeleted() {
        SchemaVersion oldest = add(version("orders-key", "one"));
        SchemaVersion second = add(version("orders-key", "two"));
        add(version("orders-key", "three"));
        readOldest("orders-key");

        remove("orders-key", second);

        assertThatThrownBy(() -> remove("orders-key", oldest)).hasMessageContaining("JSON keys");
    }

    @ParameterizedTest
    @CsvSource({"1, true, true", "2, false, true", "2, true, false"})
    void theSettingsGoOnlyOnRequestAndWithTheLastVersion(int deleted, boolean withSettings, boolean kept) {
        configure(full("a"));
        List<SchemaVersion> versions = List.of(add(version("a", "one")), add(version("a", "two")));

        run(SchemaStoreRequest.newBuilder()
                .setDelete(RemoveVersions.newBuilder()
                        .setSubject("a")
                        .addAllVersions(versions.subList(0, deleted))
                        .setWithSettings(withSettings)));

        assertThat(describe("a").getEffective().getCompatibility())
                .isEqualTo(kept ? Compatibility.COMPATIBILITY_FULL : Compatibility.COMPATIBILITY_BACKWARD);
    }

    @Test
    void anOperatorMayOnlyRemoveForGoodWhatAMirrorHasDeleted() {
        copying = true;
        var mirror = SchemaStoreRequest.newBuilder().setMirror("m");
        SchemaVersion first =
                run(mirror.setAdd(imported("a", "one", 1, 1))).getAdd().getVersion();
        run(mirror.setAdd(imported("a", "two", 2, 2)));
        assertThatThrownBy(() -> remove("a", false)).hasMessageContaining("read-only while mirror 'm'");
        run(mirror.setDelete(RemoveVersions.newBuilder().setSubject("a").addVersions(first)));

        remove("a", true);

        assertThat(subject("a").getVersionsList())
                .extracting(SchemaVersion::getId)
                .containsExactly(2);
        assertThat(subject("a").getMirror()).isEqualTo("m");
    }
}
