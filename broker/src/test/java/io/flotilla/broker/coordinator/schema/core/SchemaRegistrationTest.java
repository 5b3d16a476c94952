package io.flotilla.broker.coordinator.schema.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.proto.internal.v1.AddVersion;
import io.flotilla.proto.internal.v1.ReadSubject;
import io.flotilla.proto.internal.v1.SchemaRecord;
import io.flotilla.proto.internal.v1.SchemaStoreRequest;
import io.flotilla.proto.v1.Compatibility;
import io.flotilla.proto.v1.ListSubjectsRequest;
import io.flotilla.proto.v1.SchemaVersion;
import io.flotilla.proto.v1.Subject;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The number and id that a schema gets, how it is found again, and when there is no room for it. */
class SchemaRegistrationTest extends SchemaFixture {

    @Test
    void theIdAfterTheHighestDerivedOneIsTheLowest() {
        int min = 1 << 24;
        int end = 1 << 30;
        List<Integer> ids = new ArrayList<>();
        for (String name : List.of("a", "b")) {
            var request = version(name, name);
            var hash = ByteBuffer.allocate(32).putLong(end - 1L - min).put(name.getBytes(UTF_8));
            request.getSchemaBuilder().setHash(ByteString.copyFrom(hash.array()));
            ids.add(add(request).getId());
        }

        assertThat(ids).containsExactly(end - 1, min).allMatch(SchemaIds::isDerived);
        assertThat(List.of(min - 1, end)).noneMatch(SchemaIds::isDerived);
    }

    @Test
    void anImportedIdMayHaveSeveralVersionsAndReturnsAfterASoftDeletion() {
        add(imported("a", "one", 7, 1));
        add(imported("a", "one", 7, 2));
        remove("a", false);

        assertThat(add(version("a", "one"))).returns(7, SchemaVersion::getId).returns(3, SchemaVersion::getVersion);
    }

    @Test
    void aSchemaThatStatesItsVersionGetsANewIdAfterASoftDeletion() {
        SchemaVersion first = add(with("confluent:version", version("a", "one")));
        remove("a", false);

        SchemaVersion second = add(with("confluent:version", version("a", "one")));

        assertThat(second.getId()).isNotEqualTo(first.getId());
        assertThat(second.getSchema().getMetadata().getPropertiesMap()).isEqualTo(Map.of("confluent:version", "2"));
    }

    @Test
    void aLookupPrefersALiveVersionAndThenOneWithoutInheritedProperties() {
        SchemaVersion plain = add(version("a", "one"));
        remove("a", add(imported("a", "one", plain.getId(), 2)));
        add(with("owner", version("a", "one")));
        var read = ReadSubject.newBuilder()
                .setSubject("a")
                .setHash(version("a", "one").getSchema().getHash());

        assertThat(run(SchemaStoreRequest.newBuilder().setRead(read)).getRead().getMatch())
                .isEqualTo(plain);
    }

    @Test
    void aVersionIsNotAddedIfWhatItReferencesWasReplacedSinceTheCheck() {
        var late = referencing(
                version("a", "order"),
                "shared",
                add(version("shared", "address")).getId());
        remove("shared", false);
        remove("shared", true);
        add(version("shared", "street"));

        assertThatThrownBy(() -> add(late)).hasMessageContaining("changed while the schema was checked");
    }

    @Test
    void aSubjectHasUpTo10000VersionsAndNoneAfterTheHighestNumber() {
        bytesMax = Long.MAX_VALUE;
        int id = add(imported("b", "one", 7, Integer.MAX_VALUE)).getId();
        var subject = Subject.newBuilder().setName("a");
        IntStream.range(1, 10_000)
                .forEach(number ->
                        subject.addVersionsBuilder().setVersion(number).setId(id));
        replay(SchemaRecord.newBuilder().setSubject(subject));

        assertThat(add(version("a", "two")).getVersion()).isEqualTo(10_000);
        for (String name : List.of("a", "b")) {
            assertThatThrownBy(() -> add(version(name, "three")), name).hasMessageContaining("STORE_FULL");
        }
    }

    @Test
    void aRegistryFillsUpToItsLimitAndThenTakesSettingsOnlyForWhatExists() {
        add(version("a", "one"));
        bytesMax = core.usage().bytes();
        core = newCore();
        add(version("a", "one"));

        assertThatThrownBy(() -> configure(full("b"))).hasMessageContaining("STORE_FULL");
        configure(full("a"));
        configure(full(""));
        assertThat(List.of("a", "b"))
                .map(name -> describe(name).getEffective().getCompatibility())
                .containsOnly(Compatibility.COMPATIBILITY_FULL);
    }

    @Test
    void aMirrorTakesOverASubjectWhoseSettingsAreAlreadyRight() {
        configure(full("a"));
        copying = true;
        var request = SchemaStoreRequest.newBuilder().setMirror("m").setConfigure(full("a"));

        run(request);
        run(request);

        assertThat(log).as("a repetition writes nothing").hasSize(2);
        assertThat(subject("a").getMirror()).isEqualTo("m");
        copying = false;
        assertThat(subject("a").getMirror()).isEmpty();
    }

    @Test
    void aListingHasTheSubjectsWithVersionsOrSettingsAfterItsStart() {
        List.of("a", "a-removed", "a-used").forEach(name -> add(version(name, "one")));
        configure(full("a-configured"));
        remove("a-removed", false);
        remove("a-removed", true);
        var request = ListSubjectsRequest.newBuilder().setPrefix("a").setStartAfter("a");

        assertThat(run(SchemaStoreRequest.newBuilder().setList(request))
                        .getList()
                        .getSubjectsList())
                .extracting(Subject::getName)
                .containsExactly("a-configured", "a-used");
    }

    @Test
    void aLogThatGivesAnIdTwoSchemasIsNotLoaded() {
        add(imported("a", "one", 7, 1));
        var other = SchemaRecord.newBuilder()
                .setSchema(version("a", "two").getSchemaBuilder().setId(7));

        assertThatThrownBy(() -> replay(other)).hasMessageContaining("id 7 has two schemas");
    }

    @Test
    void onlyAdditionsDeletionsAndSettingsAreChanges() {
        assertThat(SchemaStoreRequest.getDescriptor().getRealOneofs().getFirst().getFields())
                .filteredOn(kind -> {
                    var request = SchemaStoreRequest.newBuilder();
                    return SchemaCore.isChange(
                            request.setField(kind, request.getField(kind)).build());
                })
                .map(kind -> kind.getName())
                .containsExactlyInAnyOrder("add", "delete", "configure");
    }

    private static AddVersion.Builder with(String property, AddVersion.Builder request) {
        request.getSchemaBuilder().getSchemaBuilder().getMetadataBuilder().putProperties(property, "0");
        return request;
    }
}
