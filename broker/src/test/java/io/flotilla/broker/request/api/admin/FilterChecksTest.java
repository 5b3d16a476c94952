package io.flotilla.broker.request.api.admin;

import static io.flotilla.broker.membership.metadata.Cluster.image;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.GroupConfigsSet;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.image.FeatureRange;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.proto.v1.AlterConfigsRequest;
import io.flotilla.proto.v1.ConfigResourceType;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Which changes of a filter are compared with the schemas, which here fit none. */
class FilterChecksTest {
    private static final CallContext USER = new CallContext("User:a", "", "", "CLIENT", Long.MAX_VALUE, "");

    private MetadataImage image = image(1, new GroupConfigsSet("eu", Map.of("share.filter", "$value.a = 1")))
            .withFeatureLevel(FeatureRange.BOUND_QUEUES);

    private final FilterChecks checks = new FilterChecks(
            Authorizer.DISABLED,
            () -> image,
            (group, source, filter, caller) -> CompletableFuture.completedFuture(
                    Optional.of(FlotillaError.notApplied(ErrorCode.INVALID_CONFIG, "does not fit " + source))));

    @Test
    void newFilterIsComparedWithTheSourceOfTheSameAlteration() {
        assertThat(errors("$value.b = 1", USER)).containsExactly("does not fit orders");
    }

    @Test
    void unchangedFilterAndAMirrorsCopyAreNotCompared() {
        assertThat(errors("$value.a = 1", USER)).isEmpty();
        assertThat(errors("$value.b = 1", CallContext.internal("mirror"))).isEmpty();
    }

    @Test
    void filterWithoutFieldsNeedsNoRegistry() {
        assertThat(errors("region = 'eu'", USER)).isEmpty();
        assertThat(errors("", USER)).isEmpty();
    }

    @Test
    void keyFieldNamesTheFeatureLevelThatItNeeds() {
        image = image.withFeatureLevel(FeatureRange.FILTERS);

        assertThat(errors("$key.id = 1", USER)).singleElement().asString().contains("$key needs feature level 18");
    }

    private List<String> errors(String filter, CallContext caller) {
        var request = AlterConfigsRequest.newBuilder();
        var alteration = request.addAlterationsBuilder();
        alteration
                .getResourceBuilder()
                .setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_GROUP)
                .setName("eu");
        alteration.addChangesBuilder().setKey("share.filter").setValue(filter);
        alteration.addChangesBuilder().setKey("share.source.topic").setValue("orders");
        return checks.errors(request.build(), caller).resultNow().values().stream()
                .map(FlotillaError::message)
                .toList();
    }
}
