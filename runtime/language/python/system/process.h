// The process that a program sees. Each attempt is like a child that the importing process has forked.
#pragma once

int process_id(void);
void process_forked(void); // at the start of an attempt
