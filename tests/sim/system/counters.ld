/* Put gcov's counters on pages of their own, so that all simulated processes can share them. */
SECTIONS {
    .counters (NOLOAD) : ALIGN(4096) {
        coverage_counters = .;
        *(.bss.__gcov0.*)
        . = ALIGN(4096);
        coverage_counters_end = .;
    }
} INSERT AFTER .bss;
