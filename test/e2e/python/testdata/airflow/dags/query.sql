select 1;
select '{{ ds }}';
