package io.rutile.pd.recovery;

import java.util.List;
import java.util.Map;

/**
 * What one stage tells people, with PD's field names.
 *
 * @param info one sentence
 * @param time when the stage began
 * @param actions what is asked of each store
 * @param details more sentences
 */
public record RecoveryOutput(
    String info, String time, Map<String, List<String>> actions, List<String> details) {}
