package io.flotilla.broker.coordinator.schema.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.model.coordinator.CoordinatorRecord;
import io.flotilla.proto.internal.v1.AddVersion;
import io.flotilla.proto.internal.v1.FoundSchema;
import io.flotilla.proto.internal.v1.FoundSubject;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.RemoveVersions;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.internal.v1.SchemaStoreResponse;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ConfigureSubjectRequest;
import io.flotilla.proto.v1.GetSchemaVersionRequest;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.ListSubjectsResponse;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaMetadata;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import io.flotilla.proto.v1.SubjectMode;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaCoreTest extends SchemaFixture {
    @Test
    void anIdDependsOnTheHashAlone() {
        SchemaVersion first = add(version("a", "0123456789abcdef"));
        core = newCore();
        add(version("b", "other"));

        assertThat(add(version("c", "0123456789abcdef")).getId())
                .isEqualTo(first.getId())
                .isEqualTo(641_021_495);
        assertThat(first.getGuid()).isEqualTo("30313233-3435-3637-3839-616263646566");
    }

    @Test
    void propertiesGiveAnIdThatSurvivesADeletionAndAReload() {
        AddVersion.Builder owned = version("a", "0123456789abcdef");
        owned.getSchemaBuilder().getSchemaBuilder().getMetadataBuilder().putProperties("owner", "shop");
        SchemaVersion first = add(owned);
        remove("a", false);
        remove("a", true);
        reloadCompacted();

        assertThat(add(owned)).isEqualTo(first);
        assertThat(first.getId()).isEqualTo(884_134_196);
        assertThat(first.getGuid()).isEqualTo("a644d866-75b2-d134-c1a2-81b0672286a1");
    }

    @Test
    void aCollisionTakesTheNextFreeId() {
        int id = add(version("a", "12345678 first")).getId();

        assertThat(add(version("b", "12345678 second")).getId()).isEqualTo(id + 1);
        remove("a", false);
        remove("a", true);
        assertThat(add(version("c", "12345678 second")).getId()).isEqualTo(id + 1);
        assertThat(add(version("a", "12345678 first")).getId()).isEqualTo(id);
    }

    @Test
    void aVersionWhoseSchemaARestoreHasLostIsDroppedAndCanBeAddedAgain() {
        int lost = add(version("a", "lost")).getId();
        log.clear();
        int kept = add(version("a", "kept")).getId();
        core = newCore();
        log.forEach(core::replay);

        assertThat(core.dropVersionsWithoutSchema()).containsExactly("a");

        assertThat(core.takeRecords()).hasSize(1);
        assertThat(subject("a").getVersionsList())
                .extracting(SchemaVersion::getId)
                .containsExactly(kept);
        assertThat(add(version("a", "lost")).getId()).isEqualTo(lost);
    }

    @Test
    void aVersionIsAddedOnlyIfTheSubjectIsAsItWasChecked() {
        AddVersion.Builder late = version("a", "late");
        add(version("a", "early"));
        assertThatThrownBy(() -> add(late)).hasMessageContaining("changed while the schema was checked");

        AddVersion.Builder underOldLevel = version("a", "late");
        configure(ConfigureSubjectRequest.newBuilder().setCompatibility(Compatibility.COMPATIBILITY_FULL));
        assertThatThrownBy(() -> add(underOldLevel)).hasMessageContaining("changed while the schema was checked");
        assertThat(add(version("a", "late")).getVersion()).isEqualTo(2);
    }

    @Test
    void aLateDuplicateDoesNotReviveASoftDeletedVersion() {
        AddVersion.Builder request = version("a", "one");
        add(request);
        remove("a", false);

        assertThatThrownBy(() -> add(request)).hasMessageContaining("changed while the schema was checked");
    }

    @Test
    void aRepeatedDeletionSparesAVersionThatWasAddedMeanwhile() {
        add(version("a", "one"));
        var request = SchemaStoreRequest.newBuilder()
                .setDelete(RemoveVersions.newBuilder()
                        .setSubject("a")
                        .addAllVersions(subject("a").getVersionsList()));
        run(request);
        add(version("a", "two"));

        assertThat(run(request).getDelete().getVersionsList()).containsExactly(1);
        assertThat(Subjects.live(subject("a")))
                .extracting(SchemaVersion::getVersion)
                .containsExactly(2);
    }

    @Test
    void anIdNeverGetsAnotherSchemaEvenAfterItsDeletionAndACompaction() {
        add(imported("a", "one", 7, 3));
        remove("a", false);
        remove("a", true);
        reloadCompacted();

        assertThatThrownBy(() -> get(7, subject -> true)).hasMessageContaining("Schema 7 not found");
        assertThatThrownBy(() -> add(imported("a", "two", 7, 1)))
                .hasMessageContaining("id 7 belongs to another schema");
        assertThat(add(imported("a", "one", 7, 3)).getVersion()).isEqualTo(3);
    }

    @Test
    void anImportMayBeRepeatedButReplacesNoVersion() {
        add(imported("a", "five", 50, 5));
        add(imported("a", "two", 20, 2));
        int records = log.size();
        add(imported("a", "two", 20, 2));

        assertThat(log).hasSize(records);
        assertThatThrownBy(() -> add(imported("a", "other", 21, 2))).hasMessageContaining("has schema 20, not 21");
        assertThat(add(version("a", "next")).getVersion()).isEqualTo(6);
        assertThat(subject("a").getVersionsList())
                .extracting(SchemaVersion::getVersion)
                .containsExactly(2, 5, 6);
    }

    @ParameterizedTest
    @CsvSource({"a, shop, bank", "b, shop, bank", "b, shop, ", "b, , bank"})
    void anImportKeepsThePropertiesOfASoftDeletedSchema(
            String subject, @Nullable String owner, @Nullable String newOwner) {
        Schema stored = add(ownedBy(owner, imported("a", "one", 7, 3))).getSchema();
        remove("a", false);

        assertThat(add(ownedBy(newOwner, imported(subject, "one", 7, 4))).getSchema())
                .isEqualTo(stored);
        reloadCompacted();
        assertThat(get(7, name -> true).getSchema().getSchema().getMetadata()).isEqualTo(stored.getMetadata());
    }

    private static AddVersion.Builder ownedBy(@Nullable String owner, AddVersion.Builder request) {
        if (owner != null) {
            request.getSchemaBuilder().getSchemaBuilder().getMetadataBuilder().putProperties("owner", owner);
        }
        return request;
    }

    @Test
    void theOldestKeySchemaOfATopicIsNotDisplacedByAnImport() {
        add(imported("orders-key", "two", 2, 2));
        readOldest("orders-key");

        assertThatThrownBy(() -> add(imported("orders-key", "one", 1, 1)))
                .hasMessageContainingAll("topic 'orders'", "version 2", "as soft-deleted");

        AddVersion.Builder hidden = imported("orders-key", "one", 1, 1);
        hidden.getImportedBuilder().setDeleted(true);
        add(hidden);
        add(imported("orders-key", "three", 3, 3));
        assertThat(Subjects.live(subject("orders-key")))
                .extracting(SchemaVersion::getId)
                .containsExactly(2, 3);
    }

    @Test
    void theOldestKeySchemaOfATopicIsDeletedOnlyWithAllOthers() {
        SchemaVersion oldest = add(version("orders-key", "one"));
        SchemaVersion second = add(version("orders-key", "two"));
        add(version("orders-key", "three"));
        readOldest("orders-key");

        assertThatThrownBy(() -> remove("orders-key", oldest)).hasMessageContaining("delete the whole subject");

        remove("orders-key", second);
        remove("orders-key", false);
        assertThat(Subjects.live(subject("orders-key"))).isEmpty();
        assertThat(subject("orders-key").getEncodesKeys()).isFalse();
    }

    @Test
    void theOldestKeySchemaMayChangeUntilItEncodesKeys() {
        add(imported("orders-key", "two", 2, 2));
        SchemaVersion older = add(imported("orders-key", "one", 1, 1));

        remove("orders-key", older);

        assertThat(readOldest("orders-key").getId()).isEqualTo(2);
        assertThat(subject("orders-key").getEncodesKeys()).isTrue();
    }

    @Test
    void aReadWritesNothingWhileTheDiskIsFull() {
        add(version("orders-key", "one"));
        hasSpace = false;

        assertThat(readOldest("orders-key").getVersion()).isOne();
        assertThat(subject("orders-key").getEncodesKeys()).isFalse();
    }

    @Test
    void theOldestVersionOfAnyOtherSubjectMayChange() {
        for (String name : List.of("orders-value", "absent-key", "orders")) {
            add(imported(name, "two", 2, 2));
            readOldest(name);
            remove(name, add(imported(name, "one", 1, 1)));

            assertThat(Subjects.live(subject(name)))
                    .extracting(SchemaVersion::getId)
                    .containsExactly(2);
        }
    }

    @Test
    void aReferencedVersionOutlivesItsReferrers() {
        int shared = add(version("shared", "address")).getId();
        add(referencing(version("a", "order"), "shared", shared));
        reloadCompacted();

        assertThatThrownBy(() -> remove("shared", false)).hasMessageContaining("SCHEMA_REFERENCED");
        remove("a", false);
        remove("shared", false);
        assertThatThrownBy(() -> remove("shared", true)).hasMessageContaining("SCHEMA_REFERENCED");
        remove("a", true);
        remove("shared", true);
        assertThat(core.usage().schemas()).isZero();
    }

    @Test
    void aCallerReadsWhatItsSubjectsReferenceAndNothingElse() {
        int inner = add(version("inner", "country")).getId();
        int middle =
                add(referencing(version("middle", "address"), "inner", inner)).getId();
        add(referencing(version("mine", "order"), "middle", middle));
        int secret = add(version("secret", "salary")).getId();

        FoundSchema found = get(inner, "mine"::equals);
        assertThat(found.getPermittedBy()).isEqualTo("mine");
        assertThat(found.getVersionsList()).isEmpty();
        assertThatThrownBy(() -> get(secret, "mine"::equals)).hasMessageContaining("TOPIC_AUTHORIZATION_FAILED");
    }

    @Test
    void aFullRegistryRejectsOnlyWhatGrowsIt() {
        AddVersion.Builder first = version("a", "one");
        first.getSchemaBuilder().getSchemaBuilder().setText("x".repeat(10_000));
        add(first);
        bytesMax = core.usage().bytes();

        assertThatThrownBy(() -> add(version("b", "two"))).hasMessageContaining("schemas.max.bytes=" + bytesMax);
        assertThat(add(version("a", "one")).getVersion()).isEqualTo(1);
        remove("a", false);
        remove("a", true);
        assertThat(add(version("b", "two")).getVersion()).isEqualTo(1);
        SchemaCore.Usage before = core.usage();
        reloadCompacted();
        assertThat(core.usage()).isEqualTo(before);
    }

    @Test
    void aListingIsPaged() {
        List<String> names = IntStream.range(100, 400)
                .mapToObj(i -> "p" + i + "x".repeat(900))
                .toList();
        Stream.concat(names.stream(), Stream.of("o", "q")).forEach(name -> add(version(name, "one")));

        List<String> listed = new ArrayList<>();
        int pages = 0;
        var request = ListSubjectsRequest.newBuilder().setPrefix("p");
        do {
            ListSubjectsResponse page =
                    run(SchemaStoreRequest.newBuilder().setList(request)).getList();
            page.getSubjectsList().forEach(subject -> listed.add(subject.getName()));
            request.setStartAfter(page.getNextStartAfter());
            pages++;
        } while (!request.getStartAfter().isEmpty());

        assertThat(listed).isEqualTo(names);
        assertThat(pages).isEqualTo(3);
    }

    @Test
    void aLateChangeOfAPromotedMirrorIsRejected() {
        copying = true;
        run(SchemaStoreRequest.newBuilder().setMirror("old").setAdd(imported("a", "one", 1, 1)));
        assertThatThrownBy(() -> add(version("a", "two"))).hasMessageContaining("read-only while mirror 'old'");

        copying = false;

        assertThatThrownBy(() ->
                        run(SchemaStoreRequest.newBuilder().setMirror("old").setAdd(imported("a", "two", 2, 2))))
                .hasMessageContaining("does not copy subject 'a'");
        assertThat(add(version("a", "two")).getVersion()).isEqualTo(2);
        copying = true;
        assertThat(subject("a").getMirror()).as("a client has changed it").isEmpty();
    }

    /** The coordinators share their loops, so a read must not scan a subject once for each of its versions. */
    @Test
    void aVersionThatThousandsReferenceIsReadQuickly() {
        int common = add(version("common", "common")).getId();
        var subject = Subject.newBuilder().setName("a");
        for (int id = 1; id <= Subjects.VERSIONS_MAX; id++) {
            subject.addVersionsBuilder().setVersion(id).setId(id);
            replay(SchemaRecord.newBuilder()
                    .setSchema(referencing(version("a", "v" + id), "common", common)
                            .getSchemaBuilder()
                            .setId(id)));
        }
        replay(SchemaRecord.newBuilder().setSubject(subject));
        var request = GetSchemaVersionRequest.newBuilder().setSubject("common");
        long startNanos = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();

        for (int i = 0; i < 20; i++) {
            assertThat(run(SchemaStoreRequest.newBuilder().setVersion(request))
                            .getVersion()
                            .getReferencedByCount())
                    .isEqualTo(Subjects.VERSIONS_MAX);
        }

        assertThat(Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - startNanos))
                .isLessThan(Duration.ofSeconds(2));
    }

    @ParameterizedTest
    @CsvSource({"true, false", "true, true", "false, false", "false, true"})
    void anImportTakesNeitherTheNumberNorTheIdNorTheGuidOfASoftDeletedVersion(boolean force, boolean deleted) {
        String guid = add(imported("a", "one", 7, 3)).getGuid();
        remove("a", false);
        configure(ConfigureSubjectRequest.newBuilder().setMode(SubjectMode.SUBJECT_MODE_IMPORT));
        List<CoordinatorRecord> before = List.copyOf(log);
        var sameGuid = imported("b", "two", 8, 1);
        sameGuid.getImportedBuilder().setGuid(guid);
        var otherGuid = imported("b", "one", 7, 1);
        otherGuid.getImportedBuilder().setGuid("other");

        Map.of(
                        "has schema 7, not 8",
                        imported("a", "two", 8, 3),
                        "has schema 7, not 9",
                        imported("a", "one", 9, 3),
                        "id 7 belongs to another schema, and",
                        imported("a", "two", 7, 3),
                        "id 7 belongs to another schema",
                        imported("b", "two", 7, 1),
                        guid + " belongs to another schema",
                        sameGuid,
                        "id 7 has the GUID",
                        otherGuid)
                .forEach((message, request) -> {
                    request.getImportedBuilder().setForce(force).setDeleted(deleted);
                    assertThatThrownBy(() -> add(request), message)
                            .hasMessageContainingAll("SCHEMA_CHANGE_NOT_PERMITTED", message);
                });

        assertThat(subject("a").getVersionsList())
                .containsExactly(SchemaVersion.newBuilder()
                        .setVersion(3)
                        .setId(7)
                        .setDeleted(true)
                        .build());
        assertThat(get(7, subject -> true).getSchema().getSchema().getText()).isEqualTo("one");
        assertThat(log).isEqualTo(before);
    }

    @Test
    void anEqualSchemaLeavesTheStoredTextOfALiveVersionAndOfASoftDeletedProtobufOne() {
        for (SchemaType type : List.of(SchemaType.SCHEMA_TYPE_PROTOBUF, SchemaType.SCHEMA_TYPE_AVRO)) {
            core = newCore();
            List<String> stored = new ArrayList<>();
            for (String name : List.of("a", "b", "c")) {
                var request = imported(name, "one", 7, 1);
                request.getSchemaBuilder().getSchemaBuilder().setType(type).setText(name);
                add(request);
                stored.add(get(7, subject -> true).getSchema().getSchema().getText());
                if (name.equals("b")) {
                    remove("a", false);
                    remove("b", false);
                }
            }
            assertThat(stored).containsExactly("a", "a", type == SchemaType.SCHEMA_TYPE_PROTOBUF ? "a" : "c");
        }
    }

    @Test
    void theModeDecidesWhoMayChangeASubject() {
        add(version("a", "one"));
        var unforced = imported("a", "two", 2, 0);
        unforced.getImportedBuilder().setForce(false);
        var importing = ConfigureSubjectRequest.newBuilder().setMode(SubjectMode.SUBJECT_MODE_IMPORT);
        assertThatThrownBy(() -> add(unforced)).hasMessageContaining("is not in mode IMPORT");
        assertThatThrownBy(() -> configure(importing)).hasMessageContaining("there are versions already");
        configure(importing.setSubject("empty"));
        assertThatThrownBy(() -> configure(importing.setSubject("a"))).hasMessageContaining("there are versions");

        configure(importing.setForce(true));
        assertThatThrownBy(() -> add(version("a", "two"))).hasMessageContaining("is in mode IMPORT");
        assertThat(add(unforced).getVersion()).isEqualTo(2);

        configure(importing.setMode(SubjectMode.SUBJECT_MODE_READONLY));
        assertThatThrownBy(() -> remove("a", false)).hasMessageContaining("subject 'a' is in mode READONLY");
        assertThatThrownBy(() -> configure(ConfigureSubjectRequest.newBuilder()
                        .setSubject("a")
                        .setCompatibility(Compatibility.COMPATIBILITY_FULL)))
                .hasMessageContaining("READONLY");
        configure(importing.setMode(SubjectMode.SUBJECT_MODE_READWRITE));
        assertThat(add(version("a", "three")).getVersion()).isEqualTo(3);
    }

    @Test
    void aVersionInheritsPropertiesAndIsFoundByThem() {
        var owned = version("a", "one");
        SchemaMetadata.Builder properties = owned.getSchemaBuilder()
                .getSchemaBuilder()
                .getMetadataBuilder()
                .putProperties("owner", "shop")
                .putProperties("confluent:version", "0");
        SchemaVersion first = add(owned);
        SchemaVersion second = add(version("a", "two"));
        var read = ReadSubject.newBuilder()
                .setSubject("a")
                .setHash(owned.getSchema().getHash())
                .setWithGuids(true);

        assertThat(second.getSchema().getMetadata().getPropertiesMap())
                .isEqualTo(Map.of("owner", "shop", "confluent:version", "2"));
        assertThat(add(owned)).isEqualTo(first);
        FoundSubject found = run(SchemaStoreRequest.newBuilder().setRead(read)).getRead();
        assertThat(found.getMatch()).isEqualTo(first);
        assertThat(found.getGuidsList()).containsExactly(first.getGuid(), second.getGuid());
        read.setMetadata(properties.putProperties("owner", "bank"));
        assertThat(run(SchemaStoreRequest.newBuilder().setRead(read)).getRead().hasMatch())
                .isFalse();
    }

    @Test
    void aCallerSeesOnlyTheVersionsAndReferrersThatItMayDescribe() {
        int shared = add(version("shared", "address")).getId();
        int mine = add(referencing(version("mine", "order"), "shared", shared)).getId();
        add(referencing(version("secret", "salary"), "shared", shared));
        add(referencing(version("mine-old", "bill"), "shared", shared));
        remove("mine-old", false);
        var request = SchemaStoreRequest.newBuilder();
        Supplier<SchemaStoreResponse> send = () -> core.handle(request.build(), name -> name.startsWith("mine"), true);

        request.getVersionBuilder().setSubject("shared").setVersion(1);
        assertThat(send.get().getVersion().getReferencedByList()).containsExactly(mine);
        request.getVersionBuilder().setSubject("secret");
        assertThatThrownBy(send::get).hasMessageContaining("TOPIC_AUTHORIZATION_FAILED");
        request.getVersionBuilder().setSubject("mine-old");
        assertThatThrownBy(send::get).hasMessageContainingAll("SUBJECT_NOT_FOUND", "soft-deleted");
        request.getVersionBuilder().setSubject("mine").setVersion(2);
        assertThatThrownBy(send::get).hasMessageContaining("SCHEMA_VERSION_NOT_FOUND");
        request.setList(ListSubjectsRequest.getDefaultInstance());
        assertThat(send.get().getList().getSubjectsList())
                .extracting(Subject::getName)
                .containsExactly("mine", "mine-old");
    }

    @Test
    void aSchemaWithoutPropertiesHasNoMetadata() {
        SchemaVersion added = add(version("a", "one"));

        assertThat(added.hasSchema()).isFalse();
        assertThat(get(added.getId(), subject -> true).getSchema().getSchema())
                .isEqualTo(Schema.newBuilder().setText("one").build());
    }
}
